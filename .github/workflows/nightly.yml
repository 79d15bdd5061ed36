# Tries what .ci/all leaves out: all seeds, the fuzzers and the benchmarks. A failure here blocks nothing.
name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  checks:
    runs-on: ubuntu-24.04
    # Each job has this limit for itself.
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        arguments:
          - ""
          - --exhaustive tune promises servers
          - --exhaustive tests program simulator survival documents studies plots
          - --exhaustive claims browser book theory libraries schema
          - --exhaustive measurements fuzz advisories
          - --exhaustive benchmarks
          - --exhaustive windows
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/rust
      - uses: actions/setup-python@v7
      - uses: actions/setup-node@v7
        with:
          node-version-file: packages/web/package.json
      - uses: mamba-org/setup-micromamba@v3
      # The scripts can only install these themselves if they run as root.
      - run: sudo apt-get update
      - run: sudo apt-get install --yes --no-install-recommends fonts-dejavu-core gnuplot-nox librsvg2-bin parallel r-base-core valgrind
      - run: sudo apt-get install --yes --no-install-recommends gcc-mingw-w64-x86-64 wine wine64
        if: contains(matrix.arguments, 'windows')
      # One test mounts a small disk in a namespace of its own.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/all ${{ matrix.arguments }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: logs-${{ strategy.job-index }}
          path: target/checks
