# Builds dist, with its checksums, for a release tag, and tries the desktop program on Windows and macOS.
# It publishes nothing: the files are an artifact of the run.
name: Release

on:
  push:
    tags: ["v[0-9]*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  dist:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The version comes from the tags and the number of commits.
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "17"
      - run: make reproducible dist
      - uses: actions/upload-artifact@v4
        with:
          name: dist
          path: dist
          if-no-files-found: error

  desktop:
    needs: dist
    strategy:
      fail-fast: false
      matrix:
        include:
          - {runner: windows-latest, system: windows_amd64}
          - {runner: macos-latest, system: darwin_arm64}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 15
    defaults:
      run:
        shell: bash
    steps:
      - name: Keep the line ends of scripts
        run: git config --global core.autocrlf false
      - uses: actions/checkout@v5
        with:
          sparse-checkout: .ci
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          name: dist
          path: dist
      - run: bash .ci/installs/desktop dist ${{ matrix.system }}
