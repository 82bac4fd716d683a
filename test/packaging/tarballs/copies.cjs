// However a package is loaded, its classes and its cluster are the same.
const assert = require('node:assert/strict')

const names = ['hearsay', '@hearsay/memberlist', '@hearsay/kv', '@hearsay/simulator']

async function main() {
  for (const name of names) {
    const required = require(name)
    const imported = await import(name)
    const exported = Object.keys(required)
    assert.ok(exported.length > 2, name)
    for (const each of exported) assert.equal(imported[each], required[each], `${name}: ${each}`)
  }
  const { joinCluster } = await import('hearsay')
  const cluster = await joinCluster({ join: [], logger: false })
  assert.equal(await require('hearsay').joinCluster(), cluster)
  await cluster.leave()
}

main()
