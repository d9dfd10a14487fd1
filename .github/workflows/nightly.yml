# Each group of "make round" in a job of its own, at five times its size.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  groups:
    runs-on: ubuntu-latest
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "names=$(.ci/round --list | jq -R . | jq -cs .)" >>"$GITHUB_OUTPUT"

  round:
    name: ${{ matrix.group }}
    needs: groups
    runs-on: ubuntu-latest
    timeout-minutes: 350
    container: # as in ci.yml
      image: golang:1.27-bookworm
      options: --privileged --init ${{ matrix.group == 'pods' && '--cgroupns=host -v /var/tmp -v /lib/modules:/lib/modules:ro' || '' }}
    strategy:
      fail-fast: false
      matrix:
        group: ${{ fromJSON(needs.groups.outputs.names) }}
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the last release is a commit
      - uses: actions/setup-node@v4 # Debian's Node is too old for clients/node
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2 # for MySQL, Garage, a new PostgreSQL and Kubernetes
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
          post-cleanup: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # The cluster of "pods" needs the kernel's filter for bridges, a parent for its cgroups, and a folder that is no overlay.
      - if: matrix.group == 'pods'
        run: |
          apt-get update -qq && apt-get install -y -qq kmod && modprobe br_netfilter
          printf '%s\n' CLUSTER_CGROUP=/ TMPDIR=/var/tmp >>"$GITHUB_ENV"
      - run: make round SCALE=5
        env:
          ONLY: ${{ matrix.group }}
          TENURE_ATTEMPTS: 1 # a repeat could hide a race

  vulnerabilities:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container: golang:1.27-bookworm
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # pins are commits
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make vulnerabilities
