#!/usr/bin/env bash
# record.sh RELEASE PATTERN writes fixtures, with the tests in record_test.go and RELEASE_test.go that match PATTERN. They
# are compiled in a copy of the released commit, so every command and package that they use is the released one.
# The tests in RELEASE/PACKAGE join that package of e2e, for its simulators, and write to $FIXTURES.
# It needs the tools of `make matrix` and `make privileged`. Use it to add a fixture, never to make a test pass.
set -euo pipefail
cd "$(dirname "$0")/../../../.."
export RELEASE=${1:?usage: record.sh RELEASE PATTERN}
pattern=${2:?usage: record.sh RELEASE PATTERN}
compat=$PWD/e2e/compat
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

git archive "$RELEASE" | tar -x -C "$tmp"
ln -s "$PWD/.tools" "$tmp/.tools"
mkdir "$tmp/compat"
cp "$compat"/shared*_test.go "$compat"/testdata/record/{record,"$RELEASE"}_test.go "$tmp/compat"
! grep -q runInPod "$tmp/compat/${RELEASE}_test.go" || cp "$compat/testdata/record/pod_test.go" "$tmp/compat"
[ -f "$tmp/internal/test/jobtest/pod.go" ] || rm "$tmp/compat/shared_launch_test.go" # it needs jobtest.Mount
[ -d "$tmp/internal/test" ] || sed -i 's,/internal/test/,/internal/,' "$tmp"/compat/*.go
ln -s "$compat/testdata" "$tmp/compat/testdata"
go -C "$tmp" test -tags integration -timeout 30m -run "$pattern" -v ./compat
if [ -d "$compat/testdata/record/$RELEASE" ]; then
	cd "$compat/testdata/record/$RELEASE"
	cp -r . "$tmp/e2e"
	FIXTURES=$compat/testdata go -C "$tmp/e2e" test -tags matrix,privileged -p 1 -timeout 30m -run "$pattern" -v ./*
fi
sed -i "s|$tmp/||g" "$compat"/testdata/results/*.json # the path of the runtime
