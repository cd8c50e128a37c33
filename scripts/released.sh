#!/usr/bin/env bash
# released.sh fails if today's library breaks a program that follows the last release's manual. It builds that release's
# example controller, and runs its Go examples, in a module outside of ours, as a user would.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/env.sh
release=22a30674
packages=(launch lease lock metrics state state/backup state/chunks) # those with an example that the manual shows

if ! git cat-file -e "$release^{commit}" 2>/dev/null; then
	echo "released: this checkout lacks the commit $release; in a shallow clone, run: git fetch --unshallow" >&2
	exit 1
fi
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

git archive "$release:examples/controller" | tar -x -C "$tmp"
cp examples/controller/go.{mod,sum} "$tmp" # the versions that today's library needs
go -C "$tmp" mod edit -module example.test/user -replace "$(go list -m)=$PWD"
for package in "${packages[@]}"; do
	git archive "$release" "runner/$package/example*_test.go" | tar -x -C "$tmp"
done

if ! go -C "$tmp" build -o /dev/null . || ! go -C "$tmp" test -vet=off -ldflags '-s -w' ./runner/...; then
	echo "released: a program that follows the manual of $release no longer works: see the promises in CONTRIBUTING.md" >&2
	exit 1
fi
