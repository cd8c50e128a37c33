# The tiers of tests in e2e/README.md.
name: test
on:
  pull_request:
  push: {branches: [main]}
  workflow_call: # before a release is published
permissions: {contents: read}
concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  tier:
    strategy:
      fail-fast: false
      matrix:
        tier: [test, race, lint, integration, matrix, privileged]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env: {TIER: "${{ matrix.tier }}"}
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false, fetch-depth: 0} # some checks build released commits
      - uses: actions/setup-go@v7
        with: {go-version: "1.27", check-latest: true}
      - uses: mamba-org/setup-micromamba@v3
        with: {init-shell: none}
      - uses: actions/cache@v6
        with:
          path: ~/.cache/captf-runner/tools
          key: tools-${{ matrix.tier }}-${{ hashFiles('scripts/tools/**') }}
      - if: matrix.tier != 'privileged'
        run: make "$TIER"
      - if: matrix.tier == 'privileged'
        # The root of a stand-in pod has a user namespace of its own. It reaches the tools in this home only as "others" do.
        run: |
          chmod o+x "$HOME"
          sudo env "PATH=$PATH" "CAPTF_TOOLS_CACHE=$HOME/.cache/captf-runner/tools" make privileged

  # This tier needs Debian's Chromium, containerd and Docker, so it runs as root in a container. The cluster makes its own
  # namespaces and cgroups there, and --init reaps the processes that the tests kill.
  e2e:
    runs-on: ubuntu-24.04
    container: {image: "golang:1.27-bookworm", options: --privileged --cgroupns=host --init}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false, fetch-depth: 0}
      - run: git config --system safe.directory "$GITHUB_WORKSPACE" # it belongs to the runner's user
      - uses: mamba-org/setup-micromamba@v3
        with: {init-shell: none}
      - uses: actions/cache@v6
        with:
          path: ~/.cache/captf-runner/tools
          key: tools-e2e-${{ hashFiles('scripts/tools/**') }}
      - run: make e2e browser
