import { setImmediate } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { Network } from '../../../memberlist/test/links/network.ts'
import { ReplicaDriver } from '../../src/driver/replica-driver.ts'
import { defaultKvSettings } from '../../src/settings.ts'

const KEYS = 250
const VALUE_BYTES = 100_000
const KBIT_PER_SECOND = 50_000

/** A replica on the links of a process in virtual time. */
async function replicaOn(network, { name, links }) {
  const clock = {
    now: () => network.now,
    wallNow: () => 1_800_000_000_000 + network.now,
    after: (delayMs, task) => network.after(delayMs, task),
    defer: (task) => network.after(0, task),
  }
  const runtime = { clock, random: network.random }
  const driver = await ReplicaDriver.open(defaultKvSettings, undefined, runtime)
  links.effects.requested = (request) => {
    driver.heard(request.from, request.data)
    links.requests.respond(network.now, request, { outcome: 'value', form: 0, data: 'null' })
  }
  const send = (member, data) =>
    new Promise((settle) => {
      const request = { handler: 'map', timeoutMs: 60_000, form: 1, data, settle }
      links.requests.request(network.now, member, request)
    })
  driver.start(name, send, (member) => links.liveness.stalledMs(network.now, member))
  return driver
}

/** Starts a copy. `runUntil` runs it until the newcomer has so many keys. */
async function copying() {
  const network = new Network(1, {}, [75, 75])
  const [near, far] = network.meet('near', 'far')
  const line = { kbitPerSecond: KBIT_PER_SECOND, sendBufferBytes: 2 ** 22 }
  const { up } = network.network.throttle(near.index, line)
  const [source, newcomer] = [await replicaOn(network, near), await replicaOn(network, far)]
  for (let key = 0; key < KEYS; key++) {
    const value = new Uint8Array(VALUE_BYTES)
    source.replica.write(source.instant(), `${key}`, value, { ttlMs: 0, acks: 0 })
  }
  source.present('far')
  newcomer.present('near')
  async function runUntil(keys, each = () => undefined) {
    while (newcomer.replica.state.keyCount < keys && network.now < 60_000) {
      network.run(5)
      each()
      await setImmediate()
    }
    return { at: network.now, bytes: up.carriedBytes }
  }
  return { network, near, runUntil }
}

describe('A first copy of large values over 150 ms', { tags: 'slow' }, () => {
  it('keeps the line busy once it has gained speed, and carries each value once', async () => {
    const { runUntil } = await copying()
    const [start, end] = [await runUntil(40), await runUntil(KEYS)]
    const busyMs = (8 * (end.bytes - start.bytes)) / KBIT_PER_SECOND
    expect(busyMs / (end.at - start.at)).toBeGreaterThan(0.9)
    expect(end.bytes).toBeLessThan(1.01 * KEYS * VALUE_BYTES)
  })

  it('has no more in flight on the link than a single large frame may have', async () => {
    const { network, near, runUntil } = await copying()
    await runUntil(40)
    const { lanes, window } = near.links.connector.peers.get('far').link
    let excessBytes = 0
    await runUntil(KEYS, () => {
      const untakenBytes = lanes.large.reduce((sum, lane) => sum + lane.untakenBytes, 0)
      excessBytes = Math.max(excessBytes, untakenBytes - window.distanceBytes)
    })
    // A lane with nothing in flight may always send one part.
    expect(excessBytes).toBeLessThanOrEqual(lanes.large.length * network.limits.partBytes)
  })
})
