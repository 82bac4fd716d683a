import { setTimeout as pause } from 'node:timers/promises'
import { joinCluster } from 'hearsay'
import { type Child, start } from '../children.ts'
import { readArguments } from '../command-line.ts'
import { Client } from './client.ts'
import { SLOTS } from './slots.ts'

const usage = `usage: npm run example hash-slots
Four members share 16,384 slots; then one joins, one leaves and one is killed.`
const given = readArguments(usage, {})

const KEYS = 2_000
const keys = Array.from({ length: KEYS }, (_, number) => `key-${number}`)

// This process only observes. It has no `take` handler, so it owns no slots.
const cluster = await joinCluster({ name: 'watcher', logger: false })
const ports = (): number[] =>
  cluster.members.flatMap(({ meta }) => (meta['redis'] === undefined ? [] : Number(meta['redis'])))
const client = new Client(ports)

async function startNode(name: string): Promise<Child> {
  const node = start(new URL('node.ts', import.meta.url), name)
  while (!hasSlots(name)) await pause(200)
  return node
}

function hasSlots(name: string): boolean {
  const all = cluster.owners('any', cluster.members.length, { handles: 'take' })
  return all.some((member) => member.name === name)
}

function owners(): (string | undefined)[] {
  return Array.from(
    { length: SLOTS },
    (_, slot) => cluster.owner(`slot ${slot}`, { handles: 'take' })?.name,
  )
}

let before = owners()

/** Prints each member's slot count, how many slots moved, and whether all values are readable. */
async function show(what: string): Promise<void> {
  const now = owners()
  const moved = now.filter((owner, slot) => owner !== before[slot]).length
  const counts = new Map<string, number>()
  for (const owner of now) counts.set(String(owner), (counts.get(String(owner)) ?? 0) + 1)
  const shares = [...counts].sort().map(([name, count]) => `${name} ${count}`)
  client.redirects = 0
  const values = await Promise.all(keys.map((key) => client.run('GET', key)))
  const found = values.filter((value) => value !== null).length
  console.log(`${what}\n  ${shares.join('   ')}`)
  console.log(
    `  ${moved} slots moved; ${found} of ${KEYS} keys there; ${client.redirects} redirects\n`,
  )
  before = now
}

const nodes = await Promise.all(['a', 'b', 'c', 'd'].map(startNode))
before = owners()
await Promise.all(keys.map((key) => client.run('SET', key, 'a value')))
await show('Four members')

await startNode('e')
await show('e joined: it takes its share from each of the others')

nodes[0].process.kill('SIGTERM')
await nodes[0].ended
await show('a left in good order: it gave its values away first')

nodes[1].process.kill('SIGKILL')
while (hasSlots('b')) await pause(200)
await show('b was killed: its values are lost, as in a cache without replicas')

if (given.once) process.exit()
console.log(`It goes on until Ctrl-C. Try: redis-cli -c -p ${ports()[0]} set hello world`)
