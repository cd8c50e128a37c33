# Publishes the archives and images of a version tag.
name: publish
on:
  push: {tags: ["v[0-9]+.[0-9]+.[0-9]+*"]}
permissions: {}
concurrency: publish-${{ github.ref }}
jobs:
  test:
    permissions: {contents: read}
    uses: ./.github/workflows/test.yml

  publish:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions: {contents: write, packages: write}
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false, fetch-depth: 0}
      - uses: actions/setup-go@v7
        with: {go-version: "1.27", check-latest: true, cache: false} # a release takes nothing from earlier runs
      - uses: mamba-org/setup-micromamba@v3 # for the GoReleaser that the tests use
        with: {init-shell: none}
      - uses: docker/setup-qemu-action@v4 # for apt-get in the arm64 images
        with: {platforms: arm64, cache-image: false}
      - uses: docker/login-action@v4
        with: {registry: ghcr.io, username: "${{ github.actor }}", password: "${{ github.token }}"}
      - run: make publish
        env:
          VERSION: ${{ github.ref_name }}
          REGISTRY: ghcr.io/${{ github.repository_owner }}
          GH_TOKEN: ${{ github.token }}
