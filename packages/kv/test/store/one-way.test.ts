import { describe, expect, it } from 'vitest'
import { ReplicaDriver } from '../../src/driver/replica-driver.ts'
import { defaultKvSettings } from '../../src/settings.ts'
import { encodeMessage } from '../../src/wire/message.ts'

/** A driver with one peer, on a clock that moves only when the test says so. */
async function linked({ isHeard = true } = {}) {
  let now = 0
  const clock = { now: () => now, wallNow: () => now, after: () => () => {}, defer() {} }
  const driver = await ReplicaDriver.open(defaultKvSettings, undefined, { clock, random: () => 0 })
  let way = 'unsent'
  driver.start('self', async () => {
    way = 'request'
  })
  driver.sendOneWay = () => {
    way = 'one-way'
  }
  driver.present('peer')
  if (isHeard) driver.heard('peer', encodeMessage({ type: 'confirm', digests: [] }))
  const wayOf = ({ bytes = 1_023, afterMs = 199, token } = {}) => {
    now += afterMs
    way = 'unsent'
    driver.send('peer', new Uint8Array(bytes), token)
    return way
  }
  return { driver, wayOf }
}

describe('A message to a peer', () => {
  it('asks for no response if it is short, and the peer has just sent something', async () => {
    expect((await linked()).wayOf()).toBe('one-way')
  })

  it.for([
    ['its response releases the next push', { token: { kind: 'push', member: 'peer' } }],
    ['it is too long to be repeated while it is on its way', { bytes: 1_024 }],
    ['the link has been idle', { afterMs: 200 }],
  ])('is a request if %s', async ([, message]) => {
    expect((await linked()).wayOf(message)).toBe('request')
  })

  it('is a request if the peer has never sent anything', async () => {
    expect((await linked({ isHeard: false })).wayOf()).toBe('request')
  })

  it('is not sent after the store has closed', async () => {
    const { driver, wayOf } = await linked()
    await driver.close()
    expect(wayOf()).toBe('unsent')
  })
})
