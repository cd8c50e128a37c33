#!/usr/bin/env bash
# test.sh TIER [PACKAGE...] runs the tests of one tier, and no others: unit (those without a build tag), or integration,
# matrix or privileged (those that the tag of this name adds). See CONTRIBUTING.md. It ends with the time that
# each package took. It leaves vet to `make lint`.
#
#   FULL=1   run the tests without -short
#   JOBS     how many packages of a tagged tier run at once (default: 2); most start an API server
#   RACE=1   use the race detector, which needs a C compiler (default: only with FULL=1)
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/env.sh

tier=${1:?usage: test.sh unit|integration|matrix|privileged [PACKAGE...]}
shift
packages=("${@:-./...}")

tmp=$(mktemp -d)
touch "$tmp/times"
trap 'sort -rn "$tmp/times"; rm -rf "$tmp"' EXIT
export timed="$PWD/scripts/timed.sh" times=$tmp/times

if [ "$tier" = unit ]; then
	[ $# -gt 0 ] || CGO_ENABLED=$RACE go test -vet=off -race="$RACE" -count=1 -tags portable ./runner/runtime # as on macOS
	# The longest of these packages mostly sleep, so more run at once than a small machine has processors.
	CGO_ENABLED=$RACE go test -vet=off -race="$RACE" -short="$SHORT" -count=1 -p 4 -exec "'$timed' '$times' ." "${packages[@]}"
	exit
fi

test_files() { # TAG PACKAGE...
	local line='{{$.Dir}}/{{.}}{{"\n"}}'
	go list -e -tags "$1" -f "{{range .TestGoFiles}}$line{{end}}{{range .XTestGoFiles}}$line{{end}}" "${@:2}" | sort
}

tagged_files() { comm -13 <(test_files "" "$@") <(test_files "$tier" "$@"); }

# The packages that take longest start first, so that no processor is idle while the last one runs.
longest=(e2e/{cloud,differential,recovery,damage,torture,signal} runner/launch e2e/{rescue,lock}
	e2e/{operations,stores,settings,review,install,local,report,input} cmd/captf)

longest_first() {
	local all dir
	all=$(cat)
	{
		for dir in "${longest[@]}"; do grep -Fx "$PWD/$dir" <<<"$all" || true; done
		echo "$all"
	} | awk '!seen[$0]++'
}

test_package() { # DIR
	local names race=$RACE
	names=$(tagged_files "$1" | xargs -d '\n' sed -nE 's/^func ((Test|Fuzz|Example)\w*)\(.*/\1/p' | paste -sd '|')
	# Those in e2e test a binary that is built separately, where the race detector does not look. Those of images only
	# compress whole runtimes, which it makes many times slower.
	[[ $1 != "$PWD"/e2e/* && $1 != "$PWD"/runner/image ]] || race=0
	CGO_ENABLED=$race "$timed" "$times" ".${1#"$PWD"}" \
		go test -vet=off -race="$race" -short="$SHORT" -tags "$tier" -count=1 -timeout 40m -run "^($names)\$" "$1"
}

go list -tags "$tier" "${packages[@]}" >/dev/null # a package that does not load must not pass as one without tests
dirs=$(tagged_files "${packages[@]}" | sed 's,/[^/]*$,,' | sort -u | longest_first)
[ $# -gt 0 ] || dirs=$(sed '\,/e2e/smoke$,d' <<<"$dirs") # `make smoke` runs it
[ -n "$dirs" ] || { echo "test.sh: no test in ${packages[*]} has the tag $tier" >&2; exit 2; }

PREBUILT_COMMANDS=$tmp/bin # for tools.Build
go build -ldflags '-s -w' -o "$PREBUILT_COMMANDS/" ./cmd/...

export tier PREBUILT_COMMANDS
export -f test_files tagged_files test_package
xargs -d '\n' -n 1 -P "${JOBS:-2}" bash -euo pipefail -c 'test_package "$0"' <<<"$dirs"
