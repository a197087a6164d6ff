name: packages
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      matrix:
        arch: [amd64, arm64]
    container:
      image: debian:12
      options: --privileged --cgroupns=host --init # the packages are built in a chroot
    steps:
      - run: apt-get -q update && apt-get -q -y install --no-remove --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the tag decides the version
      - run: git config --global safe.directory "$PWD"
      - run: make package ARCH=${{ matrix.arch }}
      - uses: actions/upload-artifact@v4
        with:
          name: opshost-${{ matrix.arch }}
          path: build/packages
          if-no-files-found: error
