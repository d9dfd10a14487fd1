# Each part of "make long" in a job of its own. Together they take longer than the six hours that a job may run.
# The part "vulnerabilities" runs govulncheck at the minimum versions of each library.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  parts:
    runs-on: ubuntu-latest
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "names=$(make -s long-parts | jq -R . | jq -cs .)" >>"$GITHUB_OUTPUT"

  long:
    name: ${{ matrix.part }}
    needs: parts
    runs-on: ubuntu-latest
    timeout-minutes: 350
    container: # as in ci.yml
      image: golang:1.26-bookworm
      options: --privileged --init ${{ matrix.part == 'pods' && '--cgroupns=host -v /var/tmp -v /lib/modules:/lib/modules:ro' || '' }}
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.names) }}
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # earlier releases are commits
      - uses: actions/setup-node@v4 # Debian's Node is too old for clients/node
        with:
          node-version: 20
      - uses: mamba-org/setup-micromamba@v2 # for MySQL, Garage, a new PostgreSQL and Kubernetes
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
          post-cleanup: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # The cluster of "pods" needs the kernel's filter for bridges, a parent for its cgroups, and a folder that is no overlay.
      - if: matrix.part == 'pods'
        run: |
          apt-get update -qq && apt-get install -y -qq kmod && modprobe br_netfilter
          printf '%s\n' CLUSTER_CGROUP=/ TMPDIR=/var/tmp >>"$GITHUB_ENV"
      - run: .ci/run long
        env:
          PARTS: ${{ matrix.part }}
          TENURE_ATTEMPTS: 1 # a repeat could hide a race
