#!/usr/bin/env bash
# test-one.sh NAME[/ROW] [PACKAGE] is `test.sh one`, which sets SHORT, RACE and TIMEOUT for it. With the wrong
# build tags or a misspelt name, go test itself prints "ok". So this takes the tags from the test's file, and fails
# unless a test of that name has passed.
set -euo pipefail
cd "$(dirname "$0")/.."
fail() {
	echo "test.sh: $*" >&2
	exit 2
}

name=${1:?usage: test.sh one NAME [PACKAGE]}
test=${name%%/*}
[[ $test =~ ^(Test|Fuzz|Example)[[:alnum:]_]*$ && $test != TestMain ]] || fail "$test is not the name of a test"
package=${2:-}
package=${package#./}

files=$(git grep -l --untracked "^func $test(" -- ":(glob)${package:-**}/*_test.go" ':!*/testdata/*') || fail "there is no $test${2:+ in $2}"
dirs=$(xargs dirname <<<"$files" | sort -u)
[[ $dirs != *$'\n'* ]] || fail "several packages have $test, so add one of these: $(xargs printf './%s ' <<<"$dirs")"

# Of "a || b" the first is enough, and "a && b" needs both. Go sets the tags of the operating system itself.
tags=$(sed -nE '/^\/\/go:build /{ s///; s/\|\|.*//; s/![a-z]+|linux|unix|&&//g; p; }' "${files%%$'\n'*}" | xargs | tr ' ' ,)

log=$(mktemp)
trap 'rm -f "$log"' EXIT
pattern="^${name//\//\$/^}\$"
if [ "$dirs" = e2e/cluster ] && [ "$tags" = e2e ]; then
	scripts/e2e.sh -run "$pattern" | tee "$log" # it starts the cluster
else
	export CGO_ENABLED=$RACE
	# -C also finds the modules inside this one.
	(set -x && go test -C "$dirs" -vet=off -race="$RACE" -short="$SHORT" -tags "$tags" -count=1 -timeout "$TIMEOUT" -v -run "$pattern" .) | tee "$log"
fi

# A test also passes if none of its subtests has matched, so the line has to have as many slashes as the name.
slashes=${name//[^\/]/}
grep -qE "^ *--- PASS: $test(/[^ /]*){${#slashes}}" "$log" || fail "$name has not run: check the name, or set FULL=1 if -short leaves it out"
