import { expect, it } from 'vitest'
import { bytes } from './bytes.ts'
import { VirtualCluster } from './virtual-cluster.ts'

it('the extra push/pulls after a mass join carry no user state in either direction', {
  tags: 'slow',
}, async () => {
  await using cluster = new VirtualCluster()
  const periodic: string[] = []
  const delegate = {
    localState: (join: boolean) => {
      if (!join) periodic.push('asked')
      return bytes('state')
    },
  }
  // Repeats come after one to two seconds. The first periodic push/pull is drawn from a minute.
  const options = { pushPullIntervalMs: 60_000, probeIntervalMs: 0, delegate }
  const lists = await cluster.startAll(
    Array.from({ length: 18 }, (_, index) => `m${index}`),
    options,
  )
  await cluster.elapse(2_000)
  const pushPulls = lists.reduce((sum, list) => sum + list.stats().streams.pushPulls, 0)
  const joins = 17
  // If either side of a repeat were asked for its state, nothing would be left.
  expect(pushPulls - joins - periodic.length).toBeGreaterThan(lists.length / 2)
})
