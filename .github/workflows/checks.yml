name: checks
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: checks-${{ github.ref }}
  cancel-in-progress: true
jobs:
  checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      options: --privileged --cgroupns=host --init # the lab creates namespaces and cgroups
    steps:
      - run: apt-get -q update && apt-get -q -y install --no-remove --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # some checks compare with released commits
      - run: git config --global safe.directory "$PWD"
      - uses: mamba-org/setup-micromamba@v2 # for GCC, CMake, test servers and the Lua language server
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: tools/install-toolchain
      - run: bash .ci/run
        env:
          LINT_SINCE: ${{ github.event.pull_request.base.sha }} # empty for a push
