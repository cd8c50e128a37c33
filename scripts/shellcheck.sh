#!/usr/bin/env bash
# This script checks all shell scripts, and the workflows with the scripts in them. It takes shellcheck from PATH, or
# from conda-forge, or else as WebAssembly inside a Go program, which is slower.
set -euo pipefail
cd "$(dirname "$0")/.."

if ! shellcheck=$(type -P shellcheck); then
	shellcheck=$PWD/.tools/bin/shellcheck
	if type -P micromamba >/dev/null; then
		scripts/tools/conda.sh shellcheck
	else
		echo "lint: without shellcheck or micromamba on PATH, this check takes about two minutes" >&2
		[ -x "$shellcheck" ] || GOBIN=$PWD/.tools/bin go install github.com/wasilibs/go-shellcheck/cmd/shellcheck@v0.11.1
	fi
fi

git ls-files -coz --exclude-standard '*.sh' .ci/run | xargs -0 "$shellcheck"
go tool -modfile=scripts/actionlint/go.mod actionlint -shellcheck="$shellcheck" -pyflakes= .github/workflows/*.yml examples/pipelines/github.yml
