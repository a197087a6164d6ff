name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  long-tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 330
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8]
    container:
      image: debian:12
      options: --privileged --cgroupns=host --init # the lab creates namespaces and cgroups
    steps:
      - run: apt-get -q update && apt-get -q -y install --no-remove --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # some tests run the scripts of released commits
      - run: git config --global safe.directory "$PWD"
      - uses: mamba-org/setup-micromamba@v2 # for test servers and the Lua language server
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: make test-long SHARD=${{ matrix.shard }}/8
