#!/usr/bin/env bash
# publish.sh pushes the images of a version tag to a registry, and then creates a GitHub release with the archives. The
# images are built from the archives, so both hold the same binaries. It needs docker and gh, both logged in.
#
#   REGISTRY      where the images go, such as example.com/team
#   VERSION       the tag to publish, which must be checked out (default: the tag of this commit)
#   TARGETS       only these platforms, as for release.sh
#   BUILD_FLAGS   more flags for docker build, such as --build-arg=GO_IMAGE=...
set -euo pipefail
cd "$(dirname "$0")/.."

refuse() { printf 'publish: %s\n' "$*" >&2; exit 1; }

[ -n "${REGISTRY:-}" ] || refuse "set REGISTRY to where the images go, such as example.com/team"
REGISTRY=${REGISTRY,,} # the name of an owner on GitHub may have capitals, and that of an image may not
COMMIT=$(git rev-parse HEAD)
VERSION=${VERSION:-$(git describe --tags --exact-match 2>/dev/null)} || refuse "this commit has no tag"
[[ $VERSION =~ ^v[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?$ ]] || refuse "$VERSION is not a version such as v1.2.3 or v1.2.3-rc.1"
[ "$(git rev-parse -q --verify "refs/tags/$VERSION^{commit}")" = "$COMMIT" ] || refuse "$VERSION is not a tag of this commit"
changes=$(git status --porcelain --untracked-files=normal)
[ -z "$changes" ] || refuse "these files differ from $VERSION:"$'\n'"$changes"
# The list fails if GitHub cannot be asked. Going on then could replace the images of a release.
released=$(gh release list --limit 10000 --json tagName --jq '.[].tagName')
! grep -qxF "$VERSION" <<<"$released" || refuse "$VERSION is published already: tag a new version"

export VERSION COMMIT
scripts/release.sh

# There is no image with Terraform, because the BUSL restricts handing it on. The runner comes first, as the base of another.
images=(captf-runner:Dockerfile statesrv:deploy/statesrv/Dockerfile captf:images/captf/Dockerfile captf-opentofu:images/opentofu/Dockerfile)
read -ra flags <<<"${BUILD_FLAGS:-}"
# An attestation would make each image an index, which `docker manifest` cannot put into another.
export DOCKER_BUILDKIT=1 BUILDX_NO_DEFAULT_ATTESTATIONS=1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

archs=()
for archive in dist/release/captf-runner_*_linux_*.tar.gz; do
	arch=$(basename "${archive##*_}" .tar.gz)
	archs+=("$arch")
	mkdir "$work/$arch"
	tar -C "$work/$arch" -xf "$archive"
	for image in "${images[@]}"; do
		docker build --platform "linux/$arch" -t "$REGISTRY/${image%:*}:$VERSION-$arch" -f "$work/$arch/${image#*:}" \
			--build-arg "VERSION=$VERSION" --build-arg "RUNNER=$REGISTRY/captf-runner:$VERSION-$arch" "${flags[@]}" "$work/$arch"
	done
done

# docker push accepts plain HTTP on loopback by itself, and docker manifest has to be told.
insecure=false
[[ ! $REGISTRY =~ ^(localhost|127\.0\.0\.1):[0-9]+(/|$) ]] || insecure=true

# Nothing is pushed until every image is built.
for image in "${images[@]}"; do
	name=$REGISTRY/${image%:*}:$VERSION
	parts=("${archs[@]/#/$name-}")
	for part in "${parts[@]}"; do docker push "$part"; done
	docker manifest create --insecure="$insecure" --amend "$name" "${parts[@]}"
	docker manifest push --insecure="$insecure" --purge "$name"
done

prerelease=false
[[ $VERSION != *-* ]] || prerelease=true
shopt -s nullglob
gh release create "$VERSION" --verify-tag --generate-notes --prerelease="$prerelease" \
	dist/release/*.{tar.gz,zip} dist/release/checksums.txt dist/release/krew/captf.yaml
