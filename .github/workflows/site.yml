# Publishes the playground and the documents. CONTRIBUTING.md says how to switch the hosting on.
name: site

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

# A publication that has begun is finished first.
concurrency: site

jobs:
  build:
    # Without GitHub Pages, every push would fail here.
    if: github.event_name != 'push' || github.event.repository.has_pages
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/rust
      - uses: actions/setup-node@v7
        with:
          node-version-file: packages/web/package.json
      - uses: mamba-org/setup-micromamba@v3
      - id: pages
        uses: actions/configure-pages@v6
      - run: packages/web/site
        env:
          HBSIM_SITE: ${{ steps.pages.outputs.base_url }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: packages/web/dist/site

  publish:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - id: deploy
        uses: actions/deploy-pages@v5
