#!/usr/bin/env bash
# runtimes.sh "PROGRAM..." [COMMAND...] runs the tests that depend on the runtime, on these builds of terraform and tofu in
# place of the pinned ones. With a command, it runs that instead. `make matrix RUNTIMES=...` calls it.
#
# Most tests know one terraform and one tofu. So there is a pass for each such pair, with a folder of tools of its own.
# If a pass has only one of the two, a test that asks for the other by name gets the pinned one.
set -euo pipefail
cd "$(dirname "$0")/.."
read -ra programs <<<"${1:?usage: runtimes.sh \"PROGRAM...\" [COMMAND...]}"
shift
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

for program in "${programs[@]}"; do
	said=$(CHECKPOINT_DISABLE=1 "$program" version 2>&1) || true
	[[ $said =~ (Terraform|OpenTofu)\ v([^[:space:]]+) ]] || { echo "runtimes.sh: $program is neither Terraform nor OpenTofu: $said" >&2; exit 2; }
	name=terraform
	[ "${BASH_REMATCH[1]}" = Terraform ] || name=tofu
	pass=1
	while compgen -G "$tmp/$pass/runtimes/$name-*" >/dev/null; do pass=$((pass + 1)); done
	if [ ! -d "$tmp/$pass" ]; then
		mkdir -p "$tmp/$pass"/{bin,runtimes}
		ln -s "$PWD"/.tools/bin/* "$tmp/$pass/bin"
		find "$PWD/.tools/" -mindepth 1 -maxdepth 1 ! -name bin ! -name runtimes -exec ln -s {} "$tmp/$pass" \;
	fi
	mkdir "$tmp/$pass/runtimes/$name-${BASH_REMATCH[2]}"
	for folder in bin "runtimes/$name-${BASH_REMATCH[2]}"; do ln -sf "$(realpath "$(command -v "$program")")" "$tmp/$pass/$folder/$name"; done
done

# A test depends on the runtime if it asks for one by name, or if it or a function of its package asks for each. All
# tests of two packages do.
mapfile -t files < <(git ls-files -co --exclude-standard '*_test.go' ':!*/testdata/*')
awk -v each='EachRuntime\\(|OnEachBackend\\(|tools\\.(Current)?Releases\\(|range tools\\.Runtimes\\(' '
	FNR == 1 { dir = FILENAME; sub(/\/[^\/]*$/, "", dir) }
	/^func / { name = $2; sub(/\(.*/, "", name) }
	round == 1 && $0 ~ each && name ~ /^[a-z]/ { helpers[dir] = helpers[dir] "|[^A-Za-z]" name "\\(" }
	round == 2 && (dir ~ /^e2e\/(damage|wrap)$/ || $0 ~ each "|tools\\.Default\\(" helpers[dir]) { print ENVIRON["PWD"] "/" FILENAME ":" name }
' round=1 "${files[@]}" round=2 "${files[@]}" >"$tmp/tests"

status=0
for pass in "$tmp"/[0-9]*; do
	echo "runtimes.sh: $(cd "$pass/runtimes" && echo *)"
	export TEST_TOOLS=$pass
	if [ $# -gt 0 ]; then
		"$@" || status=1
		continue
	fi
	ONLY=$tmp/tests scripts/test.sh integration,matrix || status=1
	if [ "$EUID" = 0 ]; then
		scripts/test.sh privileged ./e2e/wrap || status=1
	else
		echo "runtimes.sh: e2e/wrap was left out, because it needs root"
	fi
done
exit $status
