import { setImmediate } from 'node:timers/promises'
import { ReplicaDriver } from '../../src/driver/replica-driver.ts'
import { defaultKvSettings } from '../../src/settings.ts'
import { attach } from '../../src/stores/attachment.ts'
import { encodeMessage } from '../../src/wire/message.ts'

/** A replica with so many values. Its link to "b" moves, but delivers nothing until `finish`. */
export async function sender(values = 200, valueBytes = 10_000) {
  let now = 0
  const clock = { now: () => now, wallNow: () => 1_800_000_000_000, after() {}, defer() {} }
  const driver = await ReplicaDriver.open(defaultKvSettings, undefined, {
    clock,
    random: () => 0.5,
  })
  const link = { stalledMs: () => 0 }
  const list = {
    announce() {},
    on() {},
    local: { name: 'a', host: '10.0.0.1', port: 7_946 },
    members: [],
    linkSecurity: { label: new Uint8Array() },
    internal: { messages: link, crashListeners: new Set() },
  }
  const pending = []
  const ask = (_member, _name, { data }) => new Promise((end) => pending.push({ data, end }))
  await attach(driver, list, { answer() {}, ask })
  const write = (key, bytes) =>
    driver.replica.write(driver.instant(), key, new Uint8Array(bytes), { ttlMs: 0, acks: 0 })
  const keys = Array.from({ length: values }, (_, index) => `key ${index}`)
  const writes = keys.map((key) => write(key, valueBytes))
  driver.saver.save()
  await setImmediate()
  driver.present('b')
  function sentBy(act) {
    const before = pending.length
    act()
    return pending.slice(before).map(({ data }) => data)
  }
  const hear = (message) => sentBy(() => driver.heard('b', encodeMessage(message)))
  return {
    driver,
    link,
    write,
    hear,
    send: (member, bytes) => sentBy(() => driver.send(member, bytes)),
    announce: (count = values) =>
      sentBy(() => driver.replica.announce(driver.instant(), 'b', writes.slice(0, count))),
    fetch: (count = values) => hear({ type: 'fetch', keys: keys.slice(0, count) }),
    wait: (ms) => (now += ms),
    /** Ends all pending sends, and returns the messages that the replica sends next. */
    async finish(isDelivered = true) {
      const reply = isDelivered ? { form: 1, data: new Uint8Array() } : undefined
      for (const { end } of pending.splice(0)) end(reply)
      await setImmediate()
      return pending.map(({ data }) => data)
    },
  }
}
