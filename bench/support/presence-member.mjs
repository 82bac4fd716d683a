// One of the processes of bench/presence.mjs.
import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'hearsay'
import { serve } from './child.mjs'

const from = performance.now()
const cluster = await joinCluster({ app: `bench-${process.ppid}`, logger: false })
const room = cluster.presence('room')
const about = { online: room.list().length, ms: performance.now() - from }
// The keys that it has just got are reported in the next turn.
await new Promise(setImmediate)
let online = room.list().length
let changes = 0
room.on('change', ({ joined, left }) => {
  online += joined.length - left.length
  changes += joined.length + left.length
})

serve(
  {
    track({ share, count }) {
      for (let index = 0; index < count; index++)
        room.track(`user-${share}-${index}`, { name: 'Ann' })
    },
    /** Resolves when so many are online, with how many came or went since the last call. */
    async sees({ count }) {
      while (online !== count) await sleep(10)
      const seen = changes
      changes = 0
      return seen
    },
  },
  about,
)
