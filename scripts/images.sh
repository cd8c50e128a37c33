#!/usr/bin/env bash
# images.sh builds the images of this repository without docker. It puts what the earlier stages of the Dockerfiles
# would make into dist/ARCH, and builds their last stages with scripts/tools/image, which `make tools` builds.
#
#   images.sh dist [ARCH...]   only fill dist/ with the runner
#   images.sh runner FILE      write the runner's image for amd64 and arm64 to an OCI archive
#   images.sh all DIR          add all images for this machine, examples too, to the OCI layout DIR
#
#   CA_BUNDLE   the certificates of public CAs (default: this machine's)
#   TAG         the images' tag (default: dev)
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

tag=${TAG:-dev}
native=$(go env GOARCH)
version=${VERSION:-$(git describe --tags --always --dirty 2>/dev/null || echo unknown)}
export VERSION=$version COMMIT=${COMMIT:-$(git rev-parse HEAD 2>/dev/null || echo unknown)}
archs=(amd64 arm64)

say() { printf 'images: %s\n' "$*" >&2; }

stage() { # ARCH...
	local arch
	for arch in "$@"; do
		say "build the runner for $arch"
		GOARCH=$arch scripts/rootfs.sh captf-runner "dist/$arch/out"
	done
}

# stage_rest adds what the other images need, with the pinned runtimes where their makers' images have them.
stage_rest() {
	local dir=dist/$native
	scripts/rootfs.sh statesrv "$dir/out"
	CGO_ENABLED=0 go build -trimpath -ldflags '-s -w' -o "$dir/pause" ./scripts/cluster/pause
	CGO_ENABLED=0 go build -C examples/controller -trimpath -ldflags '-s -w' -o "$PWD/$dir/out/controller" .
	install -D .tools/image-runtimes/tofu "$dir/usr/local/bin/tofu"
	install -D .tools/image-runtimes/terraform "$dir/bin/terraform"
	licence "$dir"
	cp -rLT .tools/mirror "$dir/out/providers"
	chmod -R u=rwX,go=rX "$dir"
}

# stage_stock has the same for the stock images, which get the newest runtimes.
stage_stock() {
	local dir=dist/stock/$native
	scripts/distribution.sh images/opentofu/Dockerfile "$dir/distribution"
	install -D .tools/bin/tofu "$dir/usr/local/bin/tofu"
	install -D .tools/bin/terraform "$dir/bin/terraform"
	licence "$dir"
}

licence() { # DIR
	mkdir -p "$1/usr/share/doc/terraform"
	echo "A stand-in for Terraform's licence." >"$1/usr/share/doc/terraform/LICENSE.txt"
}

image() { .tools/bin/image --stages dist "$@"; }

runner_image() { # LAYOUT PLATFORMS
	image -f Dockerfile -t "localhost/captf-runner:$tag" --build-arg "VERSION=$version" --platform "$2" -o "$1" .
}

archive() { # FILE
	local dir
	dir=$(mktemp -d)
	trap 'rm -rf "$dir"' RETURN
	runner_image "$dir/layout" "$(printf ',linux/%s' "${archs[@]}" | cut -c2-)"
	tar --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner --format=posix --pax-option=delete=atime,delete=ctime \
		-C "$dir/layout" -cf "$1" .
	say "wrote $1, $(sha256sum "$1" | cut -c1-64)"
}

all() { # LAYOUT
	local runtime
	image -f scripts/cluster/pause/Dockerfile -t localhost/pause:dev -o "$1" .
	runner_image "$1" "linux/$native"
	image -f deploy/statesrv/Dockerfile -t "localhost/statesrv:$tag" -o "$1" .
	for runtime in opentofu terraform; do
		# The examples are built on the bare image, to show that a run needs nothing else.
		local base=localhost/captf-$runtime-bare:$tag common=(-f "images/$runtime/Dockerfile" --build-arg "RUNNER=localhost/captf-runner:$tag" -o "$1")
		image "${common[@]}" -t "localhost/captf-$runtime:$tag" --stages dist/stock .
		image "${common[@]}" -t "$base" --target bare .
		image -f images/examples/bare/Dockerfile -t "localhost/captf-example-bare-$runtime:$tag" --build-arg "BASE=$base" -o "$1" images/examples/bare
		image -f images/examples/mirror/Dockerfile -t "localhost/captf-example-mirror-$runtime:$tag" --build-arg "BASE=$base" -o "$1" .
	done
	image -f examples/controller/Dockerfile -t "localhost/captf-example-controller:$tag" -o "$1" .
	image -f e2e/cluster/testdata/files/Dockerfile -t "localhost/captf-test-files:$tag" \
		--build-arg "BASE=localhost/captf-example-mirror-opentofu:$tag" -o "$1" e2e/cluster/testdata/files
}

case ${1:-} in
dist) shift; stage "${@:-$native}" ;;
runner) stage "${archs[@]}"; archive "$2" ;;
all) stage "$native"; stage_rest; stage_stock; all "$2" ;;
*) say "usage: images.sh dist [ARCH...] | runner FILE | all DIR"; exit 2 ;;
esac
