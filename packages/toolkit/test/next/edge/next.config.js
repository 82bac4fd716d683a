module.exports = {
  cacheHandler: require.resolve('hearsay/next'),
  outputFileTracingRoot: __dirname,
  experimental: { cpus: 1 },
}
