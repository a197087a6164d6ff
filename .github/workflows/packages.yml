name: packages
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 180 # the tests have 120, after the packages, the builds and the images of the lab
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
      - run: make test-release CI=true
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: debian:12
      options: --privileged --cgroupns=host --init # the packages are built and tested in chroots
    steps:
      - run: apt-get -q update && apt-get -q -y install --no-remove --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the tag decides the version, and some tests run the scripts of released commits
      - run: git config --global safe.directory "$PWD"
      - uses: mamba-org/setup-micromamba@v2 # for GCC and CMake
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: tools/install-toolchain
      - run: mkdir -p build && tools/release-notes "$GITHUB_REF_NAME" >build/notes.md
      # One job for both: the build for ARM needs the other executable, and SHA256SUMS lists all files.
      - run: make package ARCH=amd64
      - run: make package ARCH=arm64
      - run: make test-package
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: |
            build/packages
            build/notes.md
          if-no-files-found: error
  # The only job that may write to the repository. It runs no code of the project.
  release:
    needs: [tests, packages]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - run: sha256sum --check --strict SHA256SUMS
        working-directory: packages
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --title "opshost ${GITHUB_REF_NAME#v}" --notes-file notes.md packages/*
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
