#!/usr/bin/env bash
# release.sh writes archives, checksums and a krew manifest to dist/release. It publishes nothing.
#
#   TARGETS   only these platforms, such as linux_amd64,darwin_arm64
set -euo pipefail
cd "$(dirname "$0")/.."

goreleaser() {
	if type -P goreleaser >/dev/null; then
		command goreleaser "$@"
	elif type -P micromamba >/dev/null; then
		scripts/tools/conda.sh goreleaser
		.tools/bin/goreleaser "$@"
	else
		go run github.com/goreleaser/goreleaser/v2@v2.15.1 "$@"
	fi
}

# krew wants a semantic version, also of a commit without a tag.
VERSION=${VERSION:-$(git describe --tags --always --dirty)}
[[ $VERSION =~ ^v?[0-9]+\. ]] || VERSION=0.0.0-g$VERSION
export VERSION=${VERSION#v} COMMIT=${COMMIT:-$(git rev-parse HEAD)}

# The manual, what its commands need, and every file that it links to.
archive_files() {
	local page pages=(README.md CONTRIBUTING.md SECURITY.md docs/*.md docs/reference/*.md e2e/README.md)
	printf '%s\n' "${pages[@]}" 'LICENSE*' Dockerfile .dockerignore scripts/rootfs.sh deploy examples images/{captf,opentofu,terraform,examples/bare}
	for page in "${pages[@]}"; do
		grep -oE '\]\([^):#]+[)#]' "$page" | sed -E "s,^..(.*).\$,$(dirname "$page")/\\1," || true # a page may have no link
	done
}

# The underscore hides the Go files in there from go vet ./...
rm -rf dist/_files
mkdir -p dist/_files
# Only what git tracks, because an example may have a state beside it.
archive_files | xargs git ls-files -z -- | tar -c --null -T - | tar -xC dist/_files
scripts/notices.sh >dist/THIRD_PARTY_NOTICES
sed "${TARGETS:+s/targets: .*/targets: [$TARGETS]/}" .goreleaser.yaml >dist/goreleaser.yaml
# One build at a time: two for the same platform would each compile the dependencies.
goreleaser release --snapshot --clean --parallelism 1 --timeout 2h --config dist/goreleaser.yaml
