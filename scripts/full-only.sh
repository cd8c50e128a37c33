#!/usr/bin/env bash
# full-only.sh PACKAGE prints the value of go test's -skip for a package, such as e2e/cloud: the tests that
# full-only.txt lists for it, or none with FULL=1. It fails if the list names a test that does not exist.
set -euo pipefail
cd "$(dirname "$0")/.."
package=${1:?usage: full-only.sh PACKAGE}

listed=$(awk '{ sub(/#.*/, "") } /^[^\t ]/ { package = $1; next } NF { print package, $1 }' scripts/full-only.txt | sort)
existing=$(grep -roP --include '*_test.go' '^func \KTest\w*' cmd e2e internal runner | sed 's,/[^/]*:, ,' | sort)
stale=$(comm -23 <(echo "$listed") <(echo "$existing"))
if [ -n "$stale" ]; then
	printf 'scripts/full-only.txt names tests twice, or tests that do not exist. Correct or remove:\n%s\n' "$stale" >&2
	exit 2
fi

[ "${FULL:-0}" = 0 ] || listed=
echo "^($(awk -v package="$package" '$1 == package { print $2 }' <<<"$listed" | paste -sd '|'))\$"
