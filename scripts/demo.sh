#!/usr/bin/env bash
# demo.sh shows what captf-runner does, on this machine and without a cluster: an apply that is killed, its
# recovery, drift, a plan, destroy, and the history that is left. It uses the tofu or terraform on PATH. If
# there is none, it gets the pinned OpenTofu first.
set -euo pipefail
cd "$(dirname "$0")/.."
project=$PWD

scripts/tools/build.sh probe
if ! command -v tofu >/dev/null && ! command -v terraform >/dev/null; then
	scripts/tools/install.sh tofu
	export PATH=$project/.tools/bin:$PATH
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/files"
cp -r scripts/demo "$work/demo"
printf 'dir = "%s"\n' "$work/files" >"$work/demo/terraform.tfvars"
cd "$work"

say() { printf '\n=== %s\n' "$*"; }
runner=("$project/bin/captf-runner" run --local --module demo --providers "$project/.tools/mirror")
run() { "${runner[@]}" "$@"; }

say "apply, and SIGKILL for the runner and all it started, after the first file"
touch files/hold
"${runner[@]}" --op apply &
until [ -s files/group ]; do
	kill -0 $!
	sleep 0.1
done
sleep 1
kill -KILL -- $! "-$(cat files/group)"
wait $! || true
rm files/hold files/group

say "the next apply releases the lock, keeps that file, and makes only the second"
run --op apply
ls files

say "somebody changes one file and removes the other: drift"
echo "goodbye" >files/greeting.txt
rm files/copy.txt
run --op drift

say "what an apply would do about it"
run --op plan

say "destroy"
run --op destroy
ls -A files

say "what is left: every version of the state, and who wrote it"
"$project/bin/statesrv" history --data .captf/state demo

say "the result document of the last run"
cat .captf/results/demo.json
echo
