#!/usr/bin/env bash
# conda.sh GROUP... installs released programs from conda-forge with micromamba, each once, into a cache. It needs no
# root, and links them into the checkout:
#
#   tofu,       every version below, to .tools/runtimes/NAME-VERSION/NAME; the newest also to .tools/bin, and the
#   terraform   oldest to .tools/image-runtimes
#   providers   a filesystem mirror of real providers that both runtimes can use, to .tools/providers
#   aws         the same with the aws provider (1.3 GB), to .tools/aws, and the AWS simulator moto, to .tools/bin
#   clouds      the same with the google, azurerm and helm providers, to .tools/clouds
#   openstack,  the same with that provider, to .tools/openstack or .tools/oci
#   oci
#   services    the same with the postgresql, vault and random providers, to .tools/services, and PostgreSQL, Vault
#               and helm, to .tools/bin; root's PostgreSQL is kept in /var/cache/captf-runner
#   backends    servers for states, to .tools/bin: moto, PostgreSQL, Consul, and Azurite from npm with Node.js
#   k8s         etcd, the Kubernetes components and kubectl, to .tools/bin
#   goreleaser  to .tools/bin, as are the groups shellcheck, conftest and terragrunt
#
# The name of a program in aws, services or backends stands for its group, because a test that lacks one knows only that name.
set -euo pipefail
# shellcheck source=scripts/tools/cache.sh
. "$(dirname "${BASH_SOURCE[0]}")/cache.sh"

# Oldest first. The oldest go into the bare images, which have no dynamic loader: the newest need one, and go into the
# stock images. Terraform after 1.5.7 is under the BUSL, so those are for tests only.
terraform_versions=(1.5.7 1.10.3 1.15.5)
tofu_versions=(1.9.1 1.11.5)
providers=(random=3.9.0 tls=4.3.0 local=2.9.0 time=0.14.0 external=2.4.0 archive=2.8.0 kubernetes=3.1.0)
k8s=(kubernetes-server=1.34.3 kubernetes-client=1.34.3 etcd=3.4.16)

cache=$cache/conda

install() { # PACKAGE=VERSION...: sets prefix to the directory that holds them, which is in $below or the cache
	local errors
	prefix=${below:-$cache}/$(echo "$*" | digest)
	[ ! -e "$prefix/.complete" ] || return 0
	say "installing $*"
	rm -rf "$prefix"
	# With --quiet, micromamba fails without a word. Its errors begin with the cause, and end with general advice.
	if ! errors=$(micromamba create --yes --log-level error --root-prefix "$cache/root" --prefix "$prefix" \
		--override-channels -c conda-forge "$@" 2>&1 >/dev/null); then
		echo "$errors" >&2
		say "cannot install $*:$(awk 'NR <= 2 { $1 = $1; printf " %s", $0 }' <<<"$errors")"
		exit 1
	fi
	touch "$prefix/.complete"
}

runtime() { # PACKAGE COMMAND VERSION...
	local package=$1 command=$2 version
	for version in "${@:3}"; do
		install "$package=$version"
		mkdir -p "$tools/runtimes/$command-$version"
		ln -sf "$prefix/bin/$command" "$tools/runtimes/$command-$version/"
	done
	ln -sf "$prefix/bin/$command" "$tools/bin/"
	ln -sf "$tools/runtimes/$command-$3/$command" "$tools/image-runtimes/"
}

mirror() { # NAME PROVIDER=VERSION...
	local wanted=("${@:2}")
	install "${wanted[@]/#/terraform-provider-}"
	# OpenTofu looks for hashicorp/random under its own default host.
	cp -aln "$prefix/plugins/registry.terraform.io/." "$prefix/plugins/registry.opentofu.org"
	ln -sfn "$prefix/plugins" "$tools/$1"
}

moto() {
	install moto=5.1.22 python=3.13
	ln -sf "$prefix/bin/moto_server" "$tools/bin/"
}

postgresql() {
	# PostgreSQL refuses root, so root's tests run it as nobody, who cannot enter root's cache. It cannot be moved.
	[ "$EUID" != 0 ] || readable=/var/cache/captf-runner
	below=${readable:-} install postgresql=18.6
	ln -sf "$prefix"/bin/{initdb,postgres,psql} "$tools/bin/"
}

azurite() { # VERSION; its makers publish it only on npm
	install nodejs=26.10.0
	local dir=$prefix/azurite-$1
	if [ ! -e "$dir/.complete" ]; then
		say "installing azurite=$1"
		PATH=$prefix/bin:$PATH npm install --prefix "$dir" --ignore-scripts --no-audit --no-fund --no-update-notifier --loglevel error "azurite@$1" >&2
		touch "$dir/.complete"
	fi
	ln -sf "$prefix/bin/node" "$dir/node_modules/.bin/azurite-blob" "$tools/bin/"
}

command -v micromamba >/dev/null || { say "micromamba is not on PATH: install it to get the released runtimes and providers"; exit 1; }
mkdir -p "$tools/bin" "$tools/image-runtimes"
lock "$cache"
for group in "$@"; do
	case $group in
	terraform) runtime terraform terraform "${terraform_versions[@]}" ;;
	tofu) runtime opentofu tofu "${tofu_versions[@]}" ;;
	providers) mirror providers "${providers[@]}" ;;
	aws | moto_server)
		mirror aws aws=6.46.0 random=3.9.0
		moto
		;;
	clouds) mirror clouds google=7.33.0 azurerm=4.74.0 helm=3.1.2 ;;
	openstack) mirror openstack openstack=1.31.0 ;;
	oci) mirror oci oci=8.3.0 ;;
	services | initdb | postgres | psql | vault | helm)
		mirror services postgresql=1.26.0 vault=5.9.0 random=3.9.0
		postgresql
		install vault=2.0.1
		ln -sf "$prefix/bin/vault" "$tools/bin/"
		install kubernetes-helm=3.19.0
		ln -sf "$prefix/bin/helm" "$tools/bin/"
		;;
	backends | consul | azurite-blob | node)
		moto
		postgresql
		azurite 3.38.0
		install consul=1.7.3
		ln -sf "$prefix/bin/consul" "$tools/bin/"
		;;
	k8s)
		install "${k8s[@]}"
		ln -sf "$prefix"/bin/{etcd,kube-apiserver,kube-controller-manager,kube-scheduler,kube-proxy,kubelet,kubectl} "$tools/bin/"
		;;
	goreleaser)
		install goreleaser=2.11.2
		ln -sf "$prefix/bin/goreleaser" "$tools/bin/"
		;;
	shellcheck)
		install shellcheck=0.11.0
		ln -sf "$prefix/bin/shellcheck" "$tools/bin/"
		;;
	conftest)
		install conftest=0.68.0
		ln -sf "$prefix/bin/conftest" "$tools/bin/"
		;;
	terragrunt)
		install terragrunt=1.0.6
		ln -sf "$prefix/bin/terragrunt" "$tools/bin/"
		;;
	*) say "unknown group $group: use tofu, terraform, providers, aws, clouds, openstack, oci, services, backends, k8s, goreleaser, shellcheck, conftest or terragrunt"; exit 2 ;;
	esac
done
