#!/usr/bin/env bash
# released.sh fails if today's library breaks a program that follows the last release's manual. It builds that release's
# example controller, and runs its Go examples, in a module outside of ours, as a user would.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/env.sh
# The released commits, oldest first. e2e/compat opens what they have stored.
releases=(
	d457942 abae404 b827d82 8c875b8 3f5b0a3 5941a4e8 e72d6b80 fbfa05a0 8d9c554f 8065c67e 7992064a
	beb5a56e 8acafceb 0638ff91 fa2ff6da 5b1c85ee 97e0cc16 dbc62f98 9b703f0e 9ad90a2d 22a30674
)
release=${releases[${#releases[@]} - 1]}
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
