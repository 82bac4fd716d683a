# Runs the groups of .ci/run side by side, for the workflows Tests, Nightly and Release.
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
  # Most mistakes show here within minutes, before the groups take a runner each.
  first:
    strategy:
      fail-fast: false
      matrix:
        script: [lint, test]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          package-manager-cache: false
      - run: npm run ${{ matrix.script }}
  group:
    needs: first
    strategy:
      fail-fast: false
      matrix:
        group:
          - applications
          - browser
          - compatibility
          - guarantees
          - manual
          - operations
          - packaging
          - sources
          - support
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
    steps:
      - uses: actions/checkout@v7
        with:
          # The rolling deploy builds earlier releases from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/setup-go@v7
        with:
          go-version: '1.27'
          cache: false
      # Databases and kube-apiserver come from conda-forge.
      - uses: mamba-org/setup-micromamba@v3
      # The checks run as root, whose home the caches of the actions above do not cover.
      - uses: actions/cache@v6
        with:
          path: ${{ runner.temp }}/downloads
          key: downloads-${{ matrix.group }}-${{ hashFiles('package-lock.json', '**/go.sum') }}
          restore-keys: downloads-${{ matrix.group }}-
      # The Kubernetes suite needs this module, and changes nothing on the machine itself.
      - if: ${{ contains(inputs.flags, '--all') }}
        run: sudo modprobe br_netfilter
      # The images are built from Debian's packages, whose signing keys Ubuntu does not have.
      - if: ${{ contains(inputs.flags, '--all') }}
        run: sudo apt-get update && sudo apt-get install --yes debian-archive-keyring
      # Hosts of its own and packages of Debian need root.
      - run: |
          downloads=$RUNNER_TEMP/downloads
          sudo env "PATH=$PATH" CI=true "npm_config_cache=$downloads/npm" \
            "GOMODCACHE=$downloads/go" "GOCACHE=$downloads/go-build" \
            "CONDA_PKGS_DIRS=$downloads/conda" \
            .ci/run ${{ inputs.flags }} debian build ${{ matrix.group }}
          sudo chown -R "$USER" "$downloads"
      - if: ${{ !success() }}
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ matrix.group }}
          include-hidden-files: true
          path: |
            .cache/check/*.log
            .cache/chaos
