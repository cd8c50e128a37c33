#!/usr/bin/env bash
# full-only.sh PACKAGE prints the value of go test's -skip for a package, such as e2e/cloud: the tests that
# full-only.txt lists for it, or none with FULL=1. Without an argument, it checks that list by the rules in its header.
set -euo pipefail
cd "$(dirname "$0")/.."
list=scripts/full-only.txt

if [ $# = 0 ]; then
	find cmd docs e2e examples internal runner -name testdata -prune -o -name '*_test.go' -print0 |
		xargs -0 grep -HE '^(//go:build |func )|testing\.Short\(\)' |
		awk -v list=$list -f scripts/full-only.awk - $list >&2
	exit
fi

[ "${FULL:-0}" = 0 ] || list=/dev/null
# go test splits the pattern at each bar, and then each part at its slashes.
awk -v wanted="$1" '
	{ sub(/#.*/, "") }
	/^[^\t ]/ { package = $1; next }
	NF && package == wanted { gsub("/", "$/^", $1); skip = skip bar "^" $1 "$"; bar = "|" }
	END { print skip ? skip : "^$" }' $list
