#!/usr/bin/env bash
# demo.sh shows what captf-runner does, on this machine and without a cluster: an apply that is killed, its
# recovery, a drift check, a plan and a destroy. It uses the tofu or terraform on PATH. If
# there is none, it gets OpenTofu first. It keeps to bash 3.2, for macOS.
set -euo pipefail
cd "$(dirname "$0")/.."
project=$PWD

scripts/tools/build.sh probe
runtime=$(scripts/tools/quick.sh tofu)

work=$(mktemp -d)
background= # the first apply, while it runs
await_background() {
	while kill -0 "$background" 2>/dev/null; do sleep 0.1; done
	background=
}
clean_up() {
	# After Ctrl-C, the runner still needs its folder to stop.
	if [ -n "$background" ] && kill "$background" 2>/dev/null; then await_background; fi
	rm -rf "$work"
}
trap clean_up EXIT
mkdir "$work/files"
cp -r scripts/demo "$work/demo"
printf 'dir = "%s"\n' "$work/files" >"$work/demo/terraform.tfvars"
cd "$work"
for name in ${!TF_*} ${!KUBE_*}; do unset "$name"; done # they are meant for other runs, and the runner would warn of them
export HOME=$work # for the same reason: the demo needs no ~/.terraformrc

say() { printf '\n=== %s\n' "$*"; }
runner=("$project/bin/captf-runner" run --local --bin "$runtime" --module demo --providers "$project/.tools/mirror")
run() { "${runner[@]}" "$@"; }

# Without checkpoints the file is in no state at the kill, as after one that comes between two saves.
say "Apply. Once the first file exists, the runner and all that it has started are killed."
touch files/hold
"${runner[@]}" --op apply --checkpoint=false &
background=$!
disown # or the shell would report the kill
until [ -s files/group ]; do
	kill -0 "$background"
	sleep 0.1
done
sleep 1
group=$(cat files/group)
kill -KILL -- "$background" "-$group"
await_background
# The next run would warn of processes that are still dying. In a container, nobody may reap them, so this wait has a limit.
deadline=$((SECONDS + 5))
while kill -0 -- "-$group" 2>/dev/null && [ $SECONDS -lt $deadline ]; do sleep 0.1; done
rm files/hold files/group

say "Apply again. This run releases the lock, imports the first file, and creates only the rest."
run --op apply

say "Somebody changes the two files. A drift check finds both."
echo "goodbye" >files/greeting.txt
echo "edited" >files/copy.txt
run --op drift

say "A plan shows what an apply would do about that."
run --op plan

say "Destroy."
run --op destroy
rmdir files # fails if anything is left

printf '\nThe killed apply left no lock and no stray file. To do the same in a cluster, read docs/tutorial.md.\n'
