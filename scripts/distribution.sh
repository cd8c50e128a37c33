#!/usr/bin/env bash
# distribution.sh DOCKERFILE DIR writes a stand-in for Debian with the PACKAGES of a Dockerfile, so that tests need no registry.
# It copies the installed packages of this Debian machine and the libraries that they load, which takes seconds, where
# a bootstrap takes a minute. It needs no root.
set -euo pipefail
dockerfile=$1
shift
read -ra packages <<<"dash coreutils findutils grep sed $(sed -n 's/^ARG PACKAGES="\(.*\)"$/\1/p' "$dockerfile")"

# Not /etc, which has this machine's own settings.
files=$(dpkg-query -L "${packages[@]}" | grep -E '^/(usr/)?(bin|lib)/.') || { echo "distribution: install ${packages[*]}" >&2; exit 1; }
libraries=$(xargs -d '\n' ldd <<<"$files" 2>/dev/null | grep -oP '/\S+(?= \(0x)' | sort -u) || true # ldd fails for scripts

rm -rf "$1"
umask 022
mkdir -p "$1"/{etc/ssl/certs,tmp,usr/bin,usr/share/git-core/templates}
chmod 1777 "$1/tmp"
ln -s usr/bin "$1/bin"
sed 's,^/bin/,/usr/bin/,; s,^/,,' <<<"$files" | tar -C / -c --no-recursion -T - | tar -C "$1" -x
cut -c2- <<<"$libraries" | tar -C / -c --dereference -T - | tar -C "$1" -x
install -m 644 "${CA_BUNDLE:-/etc/ssl/certs/ca-certificates.crt}" "$1/etc/ssl/certs/ca-certificates.crt"
for file in passwd group; do
	sed -nE "s,.*echo (\S+) >>/etc/$file.*,\1,p" "$dockerfile" >"$1/etc/$file"
done
