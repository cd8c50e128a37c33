#!/usr/bin/env bash
# record.sh PATTERN writes the fixtures again, with the tests in record_test.go that match PATTERN. They are
# compiled in a copy of the released commit, so every command and package that they use is the released one.
# It needs the tools of `make matrix`. Use it to add a fixture, never to make a test pass.
set -euo pipefail
cd "$(dirname "$0")/../../../.."
pattern=${1:?usage: record.sh PATTERN}
compat=$PWD/e2e/compat
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

git archive d457942 | tar -x -C "$tmp"
ln -s "$PWD/.tools" "$tmp/.tools"
mkdir "$tmp/compat"
cp "$compat"/shared*_test.go "$compat/testdata/record/record_test.go" "$tmp/compat"
ln -s "$compat/testdata" "$tmp/compat/testdata"
go -C "$tmp" test -tags integration -timeout 30m -run "$pattern" -v ./compat
