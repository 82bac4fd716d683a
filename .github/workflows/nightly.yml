name: Nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  all:
    uses: ./.github/workflows/check.yml
    with:
      flags: --all --nightly
      minutes: 330
  # Every pair of faults at the statements of a lock. The job `all` tries each fault alone.
  leases:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm run setup
      - run: npm run leases -- --depth 2
  # Known vulnerabilities in what users install. It needs only the lock file.
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # The devDependencies of the command and of its page are bundled, so users run them too.
      # Vite only builds the page.
      - run: |
          for manifest in packages/{agent,dashboard}/package.json; do
            jq '.dependencies += (.devDependencies | del(.vite)) | del(.devDependencies)' "$manifest" > moved.json
            mv moved.json "$manifest"
          done
          npm install --package-lock-only --ignore-scripts --no-audit
      - run: npm audit --omit=dev
