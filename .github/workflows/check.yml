# Runs .ci/run for the workflows Tests and Nightly.
name: Check
on:
  workflow_call:
    inputs:
      flags:
        type: string
        default: ''
      minutes:
        type: number
        default: 90
permissions:
  contents: read
jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.minutes }}
    steps:
      - uses: actions/checkout@v5
        with:
          # The rolling deploy builds earlier releases from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v5
        with:
          node-version: 20
      - uses: actions/setup-go@v6
        with:
          go-version: stable
      # Consul and kube-apiserver come from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
      # Hosts of its own and packages of Debian need root.
      - run: sudo env "PATH=$PATH" CI=true .ci/run ${{ inputs.flags }}
      - if: ${{ !success() }}
        uses: actions/upload-artifact@v4
        with:
          name: logs
          include-hidden-files: true
          path: |
            .cache/check/*.log
            .cache/chaos
