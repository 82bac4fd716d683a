name: Tests
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
# A new push to a pull request cancels the run of the one before.
concurrency:
  group: tests-${{ github.head_ref || github.run_id }}
  cancel-in-progress: true
jobs:
  unit:
    strategy:
      fail-fast: false
      matrix:
        # The job `check` runs them on Linux.
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    # hearsay has never been tested on macOS and Windows, so they report and do not block.
    continue-on-error: true
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          # The store's fault search also runs the code of earlier releases.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm test
      - run: npx vitest run --project=long --project=simulations
  check:
    uses: ./.github/workflows/check.yml
