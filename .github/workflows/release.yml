# A tag such as v0.1.0 publishes a release. Started by hand, this only builds and tests one.
name: release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/rust
      - uses: actions/setup-python@v7
      - uses: actions/setup-node@v7
        with:
          node-version-file: packages/web/package.json
      - run: sudo apt-get update && sudo apt-get install --yes qemu-user libc6-arm64-cross
      - run: .ci/release --windows
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: target/dist

  install:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04-arm, macos-latest, macos-15-intel, windows-latest]
    runs-on: ${{ matrix.os }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - run: python tests/check_release.py native dist

  publish:
    needs: install
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      # The notes are the section of this version in the changelog.
      - run: awk -v version="${GITHUB_REF_NAME#v}" '/^## / { found = $2 == version; next } found' CHANGELOG.md > notes.md
      - run: gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --notes-file notes.md
        env:
          GH_TOKEN: ${{ github.token }}

  crates:
    needs: publish
    # CONTRIBUTING.md says what the registries need first.
    if: vars.PUBLISH_TO_REGISTRIES == 'true'
    runs-on: ubuntu-24.04
    # This also ends the loop below, if the registry never lets it through.
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/rust
      - name: Publish the crates that are still missing
        # With this, a pipe fails if any of its commands does.
        shell: bash
        env:
          CARGO_REGISTRY_TOKEN: ${{ secrets.CARGO_REGISTRY_TOKEN }}
        run: |
          repository=$(sed -n 's/^repository = "\([^"]*\)".*/\1/p' Cargo.toml)
          while true; do
            missing=()
            for crate in hbsim hbsim-{base,bridge,engine,report,sim}; do
              # A stranger's crate with this name and version has another repository. Cargo then refuses to go on.
              published=$(cargo info --registry crates-io "$crate@${GITHUB_REF_NAME#v}" 2>/dev/null || true)
              grep --quiet --line-regexp --fixed-strings "repository: $repository" <<<"$published" || missing+=(--package "$crate")
            done
            if [ ${#missing[@]} = 0 ] || cargo publish --locked "${missing[@]}" 2>&1 | tee "$RUNNER_TEMP/publish.log"; then
              exit 0
            fi

            # The registry accepts five new crates at once, and then one every ten minutes. Any other error is final.
            grep --quiet --extended-regexp "(status|got) 429" "$RUNNER_TEMP/publish.log" || exit 1
            echo "The registry's rate limit is reached. The next attempt is in ten minutes."
            sleep 10m
          done

  wheels:
    needs: publish
    if: vars.PUBLISH_TO_REGISTRIES == 'true'
    runs-on: ubuntu-24.04
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: files
      - run: mkdir dist && mv files/*.whl dist
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          # So a second run continues where the first has stopped.
          skip-existing: true
