#!/usr/bin/env bash
# vulncheck.sh fails if the commands, the libraries or the example controller call code with a known vulnerability.
#
#   VULNDB   the URL of a mirror of Go's vulnerability database, such as file:///srv/vulndb
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/env.sh

govulncheck=$(go -C scripts/vulncheck tool -n govulncheck)
status=0
"$govulncheck" ${VULNDB:+-db "$VULNDB"} ./cmd/... ./runner/... || status=$?
"$govulncheck" ${VULNDB:+-db "$VULNDB"} -C examples/controller ./... || status=$?
exit "$status"
