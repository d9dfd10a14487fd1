# Each stage of .ci/run in a job of its own, and "make test" on macOS and arm64.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  stages:
    runs-on: ubuntu-latest
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "names=$(.ci/run --list | jq -R . | jq -cs .)" >>"$GITHUB_OUTPUT"

  stage:
    name: ${{ matrix.stage }}
    needs: stages
    runs-on: ubuntu-latest
    timeout-minutes: 60
    # The stages install Debian's packages. Tests mount disks and make namespaces, which needs a privileged container.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        stage: ${{ fromJSON(needs.stages.outputs.names) }}
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # pins and the last release are commits
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache
            /go/pkg/mod
          key: ${{ matrix.stage }}-${{ hashFiles('**/go.sum', 'Makefile', 'tools/*.mk') }}
          restore-keys: ${{ matrix.stage }}-
      - uses: actions/setup-node@v4 # Debian's Node is too old for clients/node
        with:
          node-version: 26
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - if: github.event_name == 'pull_request'
        run: git switch -c pull-request # .ci/modules requires current pins on a detached HEAD, but not on a branch
      - run: .ci/run "$STAGE"
        env:
          STAGE: ${{ matrix.stage }}

  quick:
    name: make test on ${{ matrix.runner }}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        runner: [macos-latest, ubuntu-24.04-arm]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version: "1.27"
          cache-dependency-path: "**/go.sum"
      - run: make test
