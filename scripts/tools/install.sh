#!/usr/bin/env bash
# install.sh TOOL... gets tofu, terraform or k8s the quickest way: as released if micromamba is on PATH, and otherwise
# from source. FROM_SOURCE=1 builds them in any case. The TOOL runtime stands for tofu, unless that would have to be compiled
# and PATH has a tofu or terraform.
set -euo pipefail
here=$(dirname "${BASH_SOURCE[0]}")
if [ -z "${FROM_SOURCE:-}" ] && command -v micromamba >/dev/null; then
	exec "$here/conda.sh" "${@/#runtime/tofu}"
fi
if [ -z "${FROM_SOURCE:-}" ] && found=$(command -v tofu || command -v terraform) && [[ " $* " = *" runtime "* ]]; then
	echo "tools: using $found" >&2
	# shellcheck disable=SC2068 # without quotes, the empty word is dropped
	set -- ${@/#runtime/}
fi
[ $# = 0 ] || exec "$here/build.sh" "${@/#runtime/tofu}"
