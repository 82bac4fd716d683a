import { json } from 'node:stream/consumers'
import { setImmediate as turn } from 'node:timers/promises'
import { getHeapSnapshot, getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc')

/** The bytes of all live objects and buffers. Compiled code grows for long, and does not count. */
export async function liveBytes() {
  // Weak references and buffers go only after the turn in which they were found.
  for (let round = 0; round < 2; round++) {
    await turn()
    collect()
  }
  await turn()
  return liveBytesNow()
}

/** Without a turn of the event loop, in which virtual time would run on for the calls that wait. */
export function liveBytesNow() {
  // The second collection waits until the first has freed its buffers.
  collect()
  collect()
  const spaces = getHeapSpaceStatistics().filter(({ space_name: name }) => !/code/.test(name))
  return spaces.reduce(
    (sum, each) => sum + each.space_used_size,
    process.memoryUsage().arrayBuffers,
  )
}

/** Lets these nodes forget the unused names that they may keep, as the manual states. */
export async function dropIdleNames(...nodes) {
  const fields = nodes.flatMap(({ features }) => [...features.values()].flatMap(Object.values))
  const caches = fields.filter((field) => field?.advanceSweep !== undefined)
  // The first call may only finish a sweep that has begun.
  for (const cache of [...caches, ...caches]) cache.advanceSweep(0, Number.POSITIVE_INFINITY)
  await liveBytes()
  for (const cache of caches) cache.forgetCollected(2 * cache.idle.size + 2)
}

/** The live bytes by kind of object. It is slow, but leaves out all that the compiler keeps. */
export async function census() {
  await liveBytes()
  const { snapshot, nodes, strings } = await json(getHeapSnapshot())
  const width = snapshot.meta.node_fields.length
  const kinds = new Map()
  for (let at = 0; at < nodes.length; at += width) {
    const type = snapshot.meta.node_types[0][nodes[at]]
    if (['code', 'hidden', 'object shape', 'native', 'synthetic'].includes(type)) continue
    const kind = type === 'object' ? strings[nodes[at + 1]].slice(0, 40) : type
    kinds.set(kind, (kinds.get(kind) ?? 0) + nodes[at + 3])
  }
  return kinds
}

export function nodeOf(cluster) {
  return globalThis[Symbol.for('hearsay.internals')].get(cluster).node
}

/** Takes all the room of every share, and returns the function that gives it back. */
export function fillShares({ memory }) {
  const taken = Object.values(memory.shares).map((share) => {
    const { room } = share
    share.add(room)
    return () => share.release(room)
  })
  return () => {
    for (const release of taken) release()
  }
}
