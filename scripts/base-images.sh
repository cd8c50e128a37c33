#!/usr/bin/env bash
# base-images.sh gives the engine in DOCKER_HOST stand-ins for the base images of the Dockerfiles, so that tests need no
# registry. Run `images.sh all` first.
#
#   localhost/test-runtimes       the pinned tofu and terraform
#   localhost/test-distribution   the files of distribution.sh, without the user that the Dockerfiles add
#   localhost/test-pipeline       the same with the packages of the image for pipelines
#   localhost/test-go             a shell and this machine's Go, with the dependencies downloaded and all packages compiled
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/env.sh
goroot=$(go env GOROOT) cache=$(go env GOCACHE) modules=$(go env GOMODCACHE)

packages() { # TEMPLATE
	go list -deps -export -f "$1" ./cmd/captf-runner ./cmd/statesrv
	go list -C scripts/tools/probe -deps -export -f "$1" .
}

dependencies() { packages "{{if not (and .Module .Module.Main)}}$1{{end}}"; }

go_files() {
	local programs=(/bin/{sh,mkdir,ln} /usr/bin/install)
	printf '%s\n' "${programs[@]}" /etc/ssl/certs/ca-certificates.crt /tmp "$goroot"/{VERSION,go.env,bin/go,src/go.mod,src/vendor/modules.txt}
	ldd "${programs[@]}" | grep -oP '/\S+(?= \()'
	find "$goroot"/pkg/{include,tool}
	find "$modules/cache/download" -name '*.mod' -o -name '*.ziphash' -o -name '*.info'
	dependencies '{{.Dir}}' | xargs -d '\n' sh -c 'find "$@" -maxdepth 1 -type f ! -name "*_test.go"' sh
	dependencies '{{range .EmbedFiles}}{{$.Dir}}/{{println .}}{{end}}'
	# Our own packages too. Their sources come from the build's context, and the cache serves only if they are the same.
	packages '{{.Export}}'
	# The cache's index entries that name those compiled packages.
	packages '{{.Export}}' | grep -oE '[0-9a-f]{64}' | grep -rlF -f - --include='*-a' "$cache"
}

tar -C "dist/$(go env GOARCH)" -c bin usr | /usr/bin/docker import - localhost/test-runtimes
tar -C "dist/stock/$(go env GOARCH)/distribution" -c --exclude ./etc/passwd --exclude ./etc/group . | /usr/bin/docker import - localhost/test-distribution
scripts/distribution.sh images/captf/Dockerfile dist/pipeline
tar -C dist/pipeline -c . | /usr/bin/docker import - localhost/test-pipeline
go_files | sort -u | cut -c2- | tar -C / -c --dereference --no-recursion -T - |
	/usr/bin/docker import -c "ENV PATH=$goroot/bin:/usr/bin:/bin GOCACHE=$cache GOMODCACHE=$modules GOPROXY=off" - localhost/test-go
