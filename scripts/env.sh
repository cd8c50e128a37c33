# shellcheck shell=bash
# env.sh is sourced by the scripts that check and test.

# The environment may set a CLI configuration, a plug-in cache or a cluster, which the tests must not use.
for name in $(compgen -e | grep -E '^(TF_|KUBE|CAPTF_)' | grep -vE '^CAPTF_(TOOLS_CACHE|TORTURE|KEEP)$'); do unset "$name"; done

# The flags of a release: each other combination compiles all dependencies once more.
GOFLAGS="$(go env GOFLAGS) -trimpath"
export GOFLAGS CGO_ENABLED=0

# The values of go test's -short, -race and -timeout. `make full` sets FULL=1, and then some packages take over 40 minutes.
export SHORT=true RACE=${RACE:-${FULL:-0}} TIMEOUT=40m
if [ "${FULL:-0}" != 0 ]; then
	SHORT=false
	TIMEOUT=2h
fi
