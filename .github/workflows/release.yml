# Publishes what `npm run release` has tagged, once the checks pass. npm trusts this file by its
# name, so there is no token. CONTRIBUTING.md has the set-up.
name: Release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
concurrency:
  group: release
jobs:
  check:
    uses: ./.github/workflows/check.yml
  publish:
    needs: check
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v7
      # A release uses no cache.
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          package-manager-cache: false
      - run: npm run pack
      - run: npm run publish:tarballs
