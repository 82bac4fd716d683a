module.exports = {
  cacheHandler: require.resolve('hearsay/next'),
  ...(!require('next/package.json').version.startsWith('14.') && {
    outputFileTracingRoot: __dirname,
  }),
  experimental: { cpus: 1 },
}
