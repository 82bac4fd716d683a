// hearsay/next uses parts of Next.js that have no public name. Where they are not, one sentence says so.
const assert = require('node:assert/strict')
const { mkdirSync, rmSync, writeFileSync } = require('node:fs')

assert.throws(() => require('hearsay/next'), { stack: /^hearsay\/next finds no Next\.js: .*\.$/ })

const next = `${__dirname}/node_modules/next`
mkdirSync(next)
writeFileSync(`${next}/package.json`, '{ "name": "next", "version": "99.0.0" }')
try {
  const stack = /^hearsay\/next does not work with Next\.js 99\.0\.0: .*\.$/
  assert.throws(() => require('hearsay/next'), { stack })
} finally {
  rmSync(next, { recursive: true })
}
