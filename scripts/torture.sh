#!/usr/bin/env bash
# torture.sh runs the long tests in full, as root: the kill matrix, random kills and signals, hidden secrets, two state
# servers on one bucket under load, every interleaving of two controllers, and 50 clients that ask for leases. It needs
# the tools of `make full`. With arguments, such as -run TestKillMatrix/cells/http, it only runs ./e2e/torture, and passes them on to
# go test.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/env.sh
export CAPTF_TORTURE=1 CGO_ENABLED=1 # the race detector needs it
run() { printf '\n== %s\n' "$*"; go test -race -tags integration,privileged -p 1 -count=1 -v -timeout 3h "$@"; }
run ./e2e/torture "$@"
[ $# -eq 0 ] || exit 0
go test -tags matrix -count=1 -v -timeout 3h -run TestKills ./e2e/recovery
go test -tags matrix -count=1 -v -timeout 3h -run TestColleague ./e2e/resume
go test -tags matrix,torture -count=1 -v -timeout 3h -run TestTorture ./e2e/cloud
run -run 'Signal|Killed|Ladder|NoSecret' ./e2e/{operations,lock,signal,local,report}
run -run 'TestKill$' ./runner/statesrv
run -run 'TestModel|TestManyClients' ./runner/lease
STATESRV_TEST_REQUESTS=10000 run -run TwoServers ./e2e/stores
