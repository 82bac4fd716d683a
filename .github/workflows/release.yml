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
  # Each executable is tested on its own kind of processor before anything is published.
  executable:
    needs: check
    strategy:
      matrix:
        include:
          - { cpu: x64, runner: ubuntu-24.04 }
          - { cpu: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    env:
      ARCHIVE: dist/hearsay-linux-${{ matrix.cpu }}.tar.gz
    steps:
      - uses: actions/checkout@v7
      # This Node becomes part of the executable, so it must have the latest fixes.
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          check-latest: true
          package-manager-cache: false
      - run: npm run executable -- --archive
      - run: sudo env "PATH=$PATH" CI=true "EXECUTABLE_ARCHIVE=$ARCHIVE" npm run suite -- test/packaging/executable
      - uses: actions/upload-artifact@v7
        with:
          name: executable-${{ matrix.cpu }}
          path: ${{ env.ARCHIVE }}*
          if-no-files-found: error
          overwrite: true
  publish:
    needs: executable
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
  attach:
    needs: publish
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
      TAG: ${{ github.ref_name }}
      IS_PRERELEASE: ${{ contains(github.ref_name, '-') }}
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: executable-*
          merge-multiple: true
      # The release stays a draft until it has all files. A second run finishes a draft, and leaves
      # a published release alone.
      - run: |
          sha256sum --check ./*.sha256
          gh release view "$TAG" || gh release create "$TAG" --draft --verify-tag --title "$TAG" \
            --prerelease="$IS_PRERELEASE" \
            --notes "See the [changelog](https://github.com/$GH_REPO/blob/$TAG/CHANGELOG.md)."
          is_draft=$(gh release view "$TAG" --json isDraft --jq .isDraft)
          if [ "$is_draft" = true ]; then
            gh release upload "$TAG" hearsay-* --clobber
            gh release edit "$TAG" --draft=false
          fi
