#!/usr/bin/env bash
# e2e.sh runs the tests that need real pods or docker, in a temporary cluster. It passes its arguments on to go test, and
# fails if the cluster leaves anything behind on this machine.
#
#   FULL=1            run the tests without -short, also those in full-only.txt, and with the race detector
#   CAPTF_TORTURE=1   also reboot the node and keep the API server down, and kill ten times as many controllers
#   CAPTF_KEEP=1      leave the cluster up, to run `go test -tags e2e ./e2e/cluster -run ...` by hand
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. scripts/env.sh

skip_launch=$(scripts/full-only.sh e2e/launch)
skip_cluster=$(scripts/full-only.sh e2e/cluster)
[ $# = 0 ] || skip_cluster= # -run may name any test

before=$(mktemp)
finish() {
	local status=$?
	trap - EXIT
	[ -n "${CAPTF_KEEP:-}" ] && exit $status
	scripts/docker.sh down || status=1
	scripts/cluster.sh down || status=1
	scripts/cluster.sh leftovers | diff "$before" - >&2 || { echo "e2e: the cluster left the above behind" >&2; status=1; }
	rm -f "$before"
	exit $status
}

rm -rf .tools/layout
scripts/cluster.sh packages # the stock images get this machine's jq
scripts/images.sh all .tools/layout
# Only a test of full-only.txt needs this one.
if [ "$SHORT" = false ] || [ $# -gt 0 ]; then
	.tools/bin/image --stages dist/stock -f e2e/cluster/testdata/theirs/Dockerfile -t localhost/theirs:dev -o .tools/layout .
fi
scripts/docker.sh packages
# These need the packages, but no cluster, and mostly wait. Their failure must not hide the results of the cluster's tests.
pipelines=0
[ $# -gt 0 ] || go test -vet=off -short="$SHORT" -tags integration,e2e -count=1 -parallel 6 -timeout 20m \
	-run '^TestPipeline' -skip "$skip_launch" ./e2e/launch || pipelines=$?
scripts/docker.sh down
scripts/cluster.sh down
scripts/cluster.sh leftovers >"$before"
trap finish EXIT
trap 'exit 130' INT TERM
scripts/cluster.sh up .tools/layout >/dev/null
CAPTF_DOCKER_HOST=$(scripts/docker.sh up)
export CAPTF_DOCKER_HOST
CGO_ENABLED=$RACE go test -vet=off -race="$RACE" -short="$SHORT" -tags e2e -count=1 -timeout "$TIMEOUT" -v -skip "$skip_cluster" "$@" ./e2e/cluster |
	grep --line-buffered -vE '^(=== |        +--- PASS)'
[ "$pipelines" = 0 ] || { echo "e2e: the tests of the pipelines have failed, see above" >&2; exit 1; }
