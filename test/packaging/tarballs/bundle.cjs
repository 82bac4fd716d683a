// Makes one file of the program: `node bundle.cjs cjs|esm FILE`.
const [format, outfile] = process.argv.slice(2)
require('esbuild').buildSync({
  entryPoints: ['cache.ts'],
  bundle: true,
  platform: 'node',
  format,
  outfile,
})
