#!/usr/bin/env bash
# apidiff.sh fails if a public package has changed in a way that breaks a program written for a release. It compares
# with the newest release, which has passed the same check against the older ones. With FULL=1, it compares with each.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/env.sh
releases=(
	d4579423012634923535ed17f537bef4470517e1
	abae404332d2b9dc81e5a32c9e4eb19043aa4fc1
	b827d82e55a52e625fceb3798dad3d40689cf65e
	8c875b8367ad5217eb0b8b57e5c28aac668d18bd
	3f5b0a33c14dc59487a817f3d669b474e660e7c6
	5941a4e84b8088030409d0591613e3e8770de8cb
	e72d6b80a2ad3f923e913b17d7a93962c7fb7347
	fbfa05a081bc96d03ec6d980021faedda874f19f
	8d9c554f0a1b944d9d0ef507e5ff2013e546e197
	8065c67edba2507ce548ce19ef2d8cab83219e6e
	7992064a254a268dd0cbcd8729fc00aa0c54f593
	beb5a56eac5144957a2c91fb4c39f72e442b553f
	8acafcebc294f7398277a5a1a0d44afdbf759d74
	0638ff915ad5a275b4487336871607b8c1415ebc
	fa2ff6da200ad782bbdba2a7d0d8aec988619e08
	5b1c85eef42d0ada7f4358e8c8e3fa3f6bb0dd2e
	97e0cc1635850987eb3d3f1b44d62e7ba4d79183
	dbc62f981e62a947767d4dddcbf5af1a5935f89f
)
[ "${FULL:-0}" != 0 ] || releases=("${releases[-1]}")

module=$(go list -m)
apidiff=$(go -C scripts/apidiff tool -n apidiff)
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

"$apidiff" -m -w "$tmp/current.api" "$module"

for released in "${releases[@]}"; do
	if ! git cat-file -e "$released^{commit}" 2>/dev/null; then
		echo "apidiff: this checkout lacks the released commit $released, which the API is compared with." >&2
		echo "apidiff: use a git clone with its history; in a shallow one, run: git fetch --unshallow" >&2
		exit 1
	fi
	git archive --prefix "$released/" "$released" | tar -x -C "$tmp"
	(cd "$tmp/$released" && "$apidiff" -m -w ../released.api "$module")

	# apidiff exits with 0 whatever it finds, and names every internal package on standard error.
	if ! broken=$("$apidiff" -m -incompatible "$tmp/released.api" "$tmp/current.api" 2>"$tmp/stderr"); then
		cat "$tmp/stderr" >&2
		exit 1
	fi
	if [ -n "$broken" ]; then
		printf 'apidiff: incompatible with the released commit %.7s:\n%s\n' "$released" "$broken" >&2
		exit 1
	fi
done
