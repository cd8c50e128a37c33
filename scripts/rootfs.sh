#!/bin/sh
# rootfs.sh COMMAND DIR builds the files of a command's image into DIR/COMMAND, for the Dockerfiles and for images.sh.
# Run it in the root of the repository, with VERSION and COMMIT set, or in a release archive, whose command it copies.
#
#   CA_BUNDLE   the certificates of public CAs (default: this machine's)
set -eu
umask 022
root=$2/$1 ca=${CA_BUNDLE:-/etc/ssl/certs/ca-certificates.crt}
[ -f "$ca" ] || { echo "rootfs: no certificates at $ca: install ca-certificates, or name a file in CA_BUNDLE" >&2; exit 1; }
mkdir -p "$root/etc/ssl/certs" "$root/usr/share/doc/$1" "$2/empty"
install -m 644 "$ca" "$root/etc/ssl/certs/ca-certificates.crt"
if [ -e go.mod ]; then
	CGO_ENABLED=0 GOOS=linux go build -trimpath -buildvcs=false \
		-ldflags "-s -w -funcalign=16 -buildid= -X main.version=$VERSION -X main.commit=$COMMIT" -o "$root/$1" "./cmd/$1"
else
	arch=$(go env GOARCH)
	case $(go version -m "$1") in
	*GOARCH="$arch"*GOOS=linux*) ;;
	*) echo "rootfs: this archive has no $1 for linux/$arch: build the image in the archive for linux_$arch" >&2; exit 1 ;;
	esac
	install -m 755 "$1" "$root/$1"
	install -m 644 THIRD_PARTY_NOTICES "$root/usr/share/doc/$1/"
fi
# CAPTF's controller calls the runner by this name.
[ "$1" != captf-runner ] || ln -sf captf-runner "$root/runner"
