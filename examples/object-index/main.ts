import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { joinCluster } from 'hearsay'
import { start } from '../children.ts'
import { readArguments } from '../command-line.ts'
import { COPIES, Objects } from './objects.ts'

const usage = `usage: npm run example object-index
Five nodes keep 200 objects, three copies of each. Then one node is killed, and one copy is damaged.`
readArguments(usage, {})

const OBJECTS = 200
const NAMES = ['a', 'b', 'c', 'd', 'e']

const folder = await mkdtemp(join(tmpdir(), 'objects-'))
// This process is only a client, and stores no objects.
const cluster = await joinCluster({ name: 'client', logger: false })
const objects = new Objects(cluster)

const nodes = NAMES.map((name) =>
  start(new URL('node.ts', import.meta.url), name, { args: [join(folder, name)] }),
)
while (cluster.owners('any', NAMES.length, { handles: 'put' }).length < NAMES.length)
  await pause(50)

/** How many objects have all their copies, and how many copies are at each node. */
function look(): { whole: number; counts: Map<string, number> } {
  const counts = new Map<string, number>()
  let whole = 0
  for (const copies of objects.copies().values()) {
    if (new Set(copies.map(({ node }) => node)).size === COPIES) whole++
    for (const { node } of copies) counts.set(node, (counts.get(node) ?? 0) + 1)
  }
  return { whole, counts }
}

async function show(what: string): Promise<void> {
  const lost = OBJECTS - look().whole
  while (look().whole < OBJECTS) await pause(50)
  let read = 0
  for (let number = 0; number < OBJECTS; number++) {
    const bytes = await objects.get(`photo-${number}`)
    if (Buffer.from(bytes).toString() === `pixels of ${number}`) read++
  }
  const shares = [...look().counts].sort().map(([name, count]) => `${name} ${count}`)
  console.log(what)
  if (lost > 0) console.log(`  ${lost} objects had lost a copy, and have ${COPIES} again`)
  console.log(`  copies: ${shares.join('   ')}; ${read} of ${OBJECTS} objects read\n`)
}

for (let number = 0; number < OBJECTS; number++) {
  await objects.put(`photo-${number}`, Buffer.from(`pixels of ${number}`))
}
while (look().whole < OBJECTS) await pause(50)
await show(`${OBJECTS} objects at ${NAMES.length} nodes`)

nodes[0].process.kill('SIGKILL')
while (cluster.members.some(({ name }) => name === 'a')) await pause(50)
await show('a was killed')

const [photo] = (await readdir(join(folder, 'b'))).filter((file) => !file.includes('#'))
await writeFile(join(folder, 'b', photo), 'other pixels')
while (look().whole === OBJECTS) await pause(20)
await show(`${photo} was damaged at b`)

for (const node of nodes) node.process.kill('SIGKILL')
await Promise.all(nodes.map(({ ended }) => ended))
await rm(folder, { recursive: true })
process.exit()
