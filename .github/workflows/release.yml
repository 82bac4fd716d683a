# Publishes what `npm run release` has tagged. The signature that says where a package was built
# (provenance) can only be made here.
name: Release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
  id-token: write
jobs:
  publish:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          registry-url: https://registry.npmjs.org
      - run: npm run test:tarballs -- --short
      - run: for tarball in ./dist/*.tgz; do npm publish "$tarball"; done
        env:
          NODE_AUTH_TOKEN: ${{ secrets.NPM_TOKEN }}
