name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  areas:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      shards: ${{ steps.list.outputs.shards }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "shards=[$(seq -s , "$(grep -vc '^#' tests/areas)")]" >>"$GITHUB_OUTPUT"
  long-tests:
    needs: areas
    runs-on: ubuntu-24.04
    timeout-minutes: 90 # a shard is one area, which has 45, after the packages, the build and the images of the lab
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.areas.outputs.shards) }}
    container:
      image: debian:12
      options: --privileged --cgroupns=host --init # the lab creates namespaces and cgroups
    steps:
      - run: apt-get -q update && apt-get -q -y install --no-remove --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # some tests run the scripts of released commits
      - run: git config --global safe.directory "$PWD"
      - uses: mamba-org/setup-micromamba@v2 # for GCC, CMake, test servers and the Lua language server
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: tools/install-toolchain
      - run: make test-long SHARD=${{ matrix.shard }}
