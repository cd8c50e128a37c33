#!/usr/bin/env bash
# quick.sh TOOL gets what `make demo` and `make test` need. For tofu it prints the path of a runtime, and for k8s a folder
# with etcd and kube-apiserver. It takes the first that works of: the user's own, micromamba, a verified download, and
# the source.
#
#   KUBEBUILDER_ASSETS   the user's own folder with etcd and kube-apiserver
#   TOFUDL_API_URL, TOFUDL_DOWNLOAD_MIRROR_URL_TEMPLATE, TOFUDL_GPG_KEY_FILE   a mirror of OpenTofu's releases
#   ENVTEST_INDEX        the URL of a mirror's envtest-releases.yaml
#   FROM_SOURCE=1        compile the tool in any case
# shellcheck disable=SC2317,SC2329 # the ways are called by their names
set -euo pipefail
# shellcheck source=scripts/tools/cache.sh
. "$(dirname "${BASH_SOURCE[0]}")/cache.sh"

tool=${1:-}
case $tool in
tofu) pinned=$tools/bin/tofu ;;
k8s) pinned=$tools/bin ;;
*) say "usage: quick.sh tofu|k8s"; exit 2 ;;
esac

# ask_version PROGRAM starts it as the demo and the tests do: in another folder, and with another HOME.
ask_version() (
	home=$(mktemp -d) || exit
	trap 'rm -rf "$home"' EXIT
	cd "$home" && env -i "PATH=$PATH" "HOME=$home" CHECKPOINT_DISABLE=1 "$1" version 2>&1
)

# A version manager's shim needs the user's HOME, so this takes the program behind it, if the manager names one.
own_tofu() {
	local name path real said
	for name in tofu terraform; do
		path=$(command -v $name) || continue
		if [[ $path == */shims/* ]] && { real=$(mise which $name) || real=$(asdf which $name); } 2>/dev/null; then
			path=$real
		fi
		if said=$(ask_version "$path"); then
			echo "$path"
			return
		fi
		say "$path is not used, because it fails: $(sed 1q <<<"$said")"
	done
	return 1
}

own_k8s() {
	[ -n "${KUBEBUILDER_ASSETS:-}" ] || return 1
	if [ ! -x "$KUBEBUILDER_ASSETS/etcd" ] || [ ! -x "$KUBEBUILDER_ASSETS/kube-apiserver" ]; then
		say "KUBEBUILDER_ASSETS is not used, because $KUBEBUILDER_ASSETS lacks etcd or kube-apiserver"
		return 1
	fi
	(cd "$KUBEBUILDER_ASSETS" && pwd)
}

install() { "$here/conda.sh" "$tool" && echo "$pinned"; }

downloader() { CGO_ENABLED=0 GOFLAGS='-mod=readonly -trimpath' GOWORK=off go -C "$here/download" tool "$@"; }

# tofudl checks the signature of the release's checksums. The version is the one that would be compiled.
download_tofu() {
	local version file
	version=$(sed -n 's,.*github.com/opentofu/opentofu v\([0-9.]*\).*,\1,p' "$here/tofu/go.mod")
	file=$cache/download/tofu-$version/tofu
	lock "${file%/*}"
	if [ ! -x "$file" ]; then
		downloader tofudl --version "$version" --output "$file.new" >/dev/null && mv "$file.new" "$file" || return
	fi
	echo "$file"
}

# setup-envtest checks the checksum in its index, and makes no request once it has the version.
download_k8s() {
	lock "$cache/download"
	downloader setup-envtest use 1.34.x --bin-dir "$cache/download" --print path ${ENVTEST_INDEX:+--index "$ENVTEST_INDEX"}
}

# attempt NAME WAY ends the script if the way works, and otherwise says in one line why it has not.
attempt() {
	local found log
	log=$(mktemp)
	say "getting $tool by $1"
	if found=$(TOOLS_WAIT_FD=9 "$2" 9>&2 2>"$log"); then
		rm "$log"
		echo "$found"
		exit
	fi
	say "$1 has failed: $(awk 'NF { sub(/^tools: /, ""); last = $0 } END { print last }' "$log") (more in $log)"
}

if [ -z "${FROM_SOURCE:-}" ]; then
	if found=$("own_$tool"); then
		say "using $found"
		echo "$found"
		exit
	fi
	if command -v micromamba >/dev/null; then
		attempt micromamba install
	fi
	# Behind a firewall, each run would wait for the download to fail again.
	[ -d "$(compiled "$tool")" ] || attempt "a download" "download_$tool"
fi
"$here/build.sh" "$tool"
echo "$pinned"
