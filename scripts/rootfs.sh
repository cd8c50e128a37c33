#!/bin/sh
# rootfs.sh COMMAND DIR builds the files of a command's image into DIR/COMMAND, for the Dockerfiles and for images.sh.
# Run it in the root of the repository, with VERSION and COMMIT set.
#
#   CA_BUNDLE   the certificates of public CAs (default: this machine's)
set -eu
umask 022
root=$2/$1 ca=${CA_BUNDLE:-/etc/ssl/certs/ca-certificates.crt}
[ -f "$ca" ] || { echo "rootfs: no certificates at $ca: install ca-certificates, or name a file in CA_BUNDLE" >&2; exit 1; }
mkdir -p "$root/etc/ssl/certs" "$2/empty"
install -m 644 "$ca" "$root/etc/ssl/certs/ca-certificates.crt"
CGO_ENABLED=0 GOOS=linux go build -trimpath -buildvcs=false \
	-ldflags "-s -w -buildid= -X main.version=$VERSION -X main.commit=$COMMIT" -o "$root/$1" "./cmd/$1"
# CAPTF's controller calls the runner by this name.
[ "$1" != captf-runner ] || ln -sf captf-runner "$root/runner"
