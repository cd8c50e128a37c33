#!/usr/bin/env bash
# install.sh TOOL... gets the pinned tofu, terraform or k8s: as released if micromamba is on PATH, and otherwise
# from source. FROM_SOURCE=1 builds them in any case.
set -euo pipefail
here=$(dirname "${BASH_SOURCE[0]}")
if [ -z "${FROM_SOURCE:-}" ] && command -v micromamba >/dev/null; then
	exec "$here/conda.sh" "$@"
fi
exec "$here/build.sh" "$@"
