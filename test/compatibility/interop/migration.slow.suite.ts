// The migration guide's hash ring, with a counter in plain JavaScript added, beside interop/ring.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { programsIn } from '../../../scripts/check/documents.mjs'
import { eventually, Process, root } from '../../support/index.ts'
import { build } from './support/go.ts'

const options = `{
  ...local(), name, bind: { host: '127.0.0.1', port: 0 }, pushPullIntervalMs: 300,
  delegate: {
    localState: () => Buffer.from(JSON.stringify(counts)),
    mergeRemoteState(state) {
      for (const [name, count] of Object.entries(JSON.parse(Buffer.from(state).toString()))) {
        counts[name] = Math.max(counts[name] ?? 0, count)
      }
    },
  },
}`
const [ring] = programsIn(readFileSync(join(root, 'docs/guides/hash-ring.md'), 'utf8'))
const program = `
import { createInterface } from 'node:readline'
import { local } from '@hearsay/memberlist'
const [name, seed] = process.argv.slice(2)
const counts = { [name]: 0 }
${ring.code.replace(/create\(.*\)/, `create(${options})`)}
const addressOf = ({ host, port }) => host + ':' + port
await list.join([seed])
console.log(addressOf(list.local))
for await (const line of createInterface(process.stdin)) {
  counts[name] += Number(line)
  const total = Object.values(counts).reduce((sum, count) => sum + count)
  const owners = Array.from({ length: 100 }, (_, key) => addressOf(ownerOf(String(key))))
  console.log(JSON.stringify({ total, owners }))
}`
const file = join(root, 'node_modules/.cache/guides/migration.mjs')
mkdirSync(dirname(file), { recursive: true })
writeFileSync(file, program)
const commands = { go: [await build('ring')], node: [process.execPath, file] }

async function start(kind, name, ...seeds) {
  const member = new Process([...commands[kind], name, ...seeds], { name })
  return Object.assign(member, { address: await member.line(() => true) })
}

function count(member, by) {
  const { length } = member.events
  member.writeLine(String(by))
  return member.until('its answer', () => member.events[length])
}

async function expectAgreement(members, total) {
  const check = async () => {
    const [go, ...others] = await Promise.all(members.map((each) => count(each, 0)))
    expect(go.total).toBe(total)
    expect(new Set(go.owners)).toEqual(new Set(members.map(({ address }) => address)))
    for (const other of others) expect(other).toEqual(go)
  }
  await eventually('the same total and owners everywhere', check, 90_000)
}

it("Node and Go members still agree on a counter and on the guide's hash ring after some of them restart at new addresses", async () => {
  const seed = await start('go', 'go-1')
  const stays = await start('node', 'node-1', seed.address)
  const startOthers = () =>
    Promise.all(['go', 'node'].map((kind) => start(kind, `${kind}-2`, seed.address)))
  const first = await startOthers()
  for (const member of [seed, stays, ...first]) await count(member, 2)
  await expectAgreement([seed, stays, ...first], 8)

  await Promise.all(first.map((each) => each.kill()))
  const second = await startOthers()
  for (const member of second) await count(member, 3)
  await expectAgreement([seed, stays, ...second], 14)
  expect([stays.stderr, second[1].stderr]).toEqual(['', ''])
})
