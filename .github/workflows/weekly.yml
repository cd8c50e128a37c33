# What takes too long for a pull request, or can fail without a commit.
name: weekly
on:
  schedule: [{cron: "23 3 * * 1"}]
  workflow_dispatch:
permissions: {contents: read}
jobs:
  parts:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs: {list: "${{ steps.parts.outputs.list }}"}
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - id: parts
        run: echo "list=$(scripts/parts.sh list)" >>"$GITHUB_OUTPUT"

  part: # of make full or make torture
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.list) }}
    runs-on: ubuntu-24.04
    container: {image: "golang:1.27-bookworm", options: --privileged --cgroupns=host --init} # as for e2e in test.yml
    timeout-minutes: 240 # longer than the timeouts of go test, which show where a test hangs
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false, fetch-depth: 0}
      - run: git config --system safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v3
        with: {init-shell: none}
      # The parts share a cache. The first to save it wins, so only a part that installs nearly all tools may save.
      - if: matrix.part == 'full PARTS=wrap'
        uses: actions/cache@v6
        with:
          path: ~/.cache/captf-runner/tools
          key: tools-full-${{ hashFiles('scripts/tools/**') }}
      - if: matrix.part != 'full PARTS=wrap'
        uses: actions/cache/restore@v6
        with:
          path: ~/.cache/captf-runner/tools
          key: tools-full-${{ hashFiles('scripts/tools/**') }}
      - run: make ${{ matrix.part }}

  newest:
    runs-on: ubuntu-24.04
    container: {image: "golang:1.27-bookworm", options: --privileged --init} # e2e/wrap needs root
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false, fetch-depth: 0}
      - run: git config --system safe.directory "$GITHUB_WORKSPACE"
      - run: apt-get update && apt-get install -y unzip # for the next two steps
      - uses: hashicorp/setup-terraform@v4
        with: {terraform_version: latest, terraform_wrapper: false}
      - uses: opentofu/setup-opentofu@v2
        with: {tofu_version: latest, tofu_wrapper: false}
      - uses: mamba-org/setup-micromamba@v3
        with: {init-shell: none}
      - uses: actions/cache@v6
        with:
          path: ~/.cache/captf-runner/tools
          key: tools-newest-${{ hashFiles('scripts/tools/**') }}
      - run: make matrix RUNTIMES="terraform tofu"

  vulncheck:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - uses: actions/setup-go@v7
        with: {go-version: "1.27", check-latest: true}
      - run: make vulncheck
