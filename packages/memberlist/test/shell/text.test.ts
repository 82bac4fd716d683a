import { inspect } from 'node:util'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Memberlist, MemberlistError, UdpTcpTransport } from '../../src/index.ts'
import { VirtualCluster } from './virtual-cluster.ts'

function newCluster() {
  const cluster = new VirtualCluster()
  onTestFinished(() => cluster[Symbol.asyncDispose]())
  return cluster
}

const hex = (bytes) => Buffer.from(bytes).toString('hex')

describe('A string that is used as a message or as metadata', () => {
  it.each(['send', 'sendReliable', 'broadcast'])(
    'arrives as UTF-8 when it is sent with %s()',
    async (call) => {
      const cluster = newCluster()
      const [a, b] = await cluster.startAll(['a', 'b'])
      const [received, warnings] = [new Set(), []]
      a.on('warning', ({ text }) => warnings.push(text))
      b.on('message', ({ bytes }) => received.add(hex(bytes)))
      await cluster.finish(call === 'broadcast' ? a.broadcast('é中').finished : a[call]('b', 'é中'))
      await cluster.until(() => received.size > 0)
      expect([...received]).toEqual(['c3a9e4b8ad'])
      expect(warnings).toEqual([])
    },
  )

  it('reaches other members when it is set with the `meta` option or with updateMeta()', async () => {
    const cluster = newCluster()
    const [a, b] = await cluster.startAll(['a', 'b'], { meta: 'é' })
    expect(hex(b.member('a').meta)).toBe('c3a9')
    await cluster.finish(a.updateMeta('中'))
    expect(hex(b.member('a').meta)).toBe('e4b8ad')
  })

  it('counts against the limits in bytes, not in characters', async () => {
    const cluster = newCluster()
    const tooLarge = { code: 'ERR_TOO_LARGE', data: { bytes: 514 } }
    await expect(cluster.start('a', { meta: 'é'.repeat(257) })).rejects.toMatchObject(tooLarge)
    const list = await cluster.start('b', { meta: 'é'.repeat(256) })
    await expect(list.updateMeta('é'.repeat(257))).rejects.toMatchObject(tooLarge)
    expect(() => list.broadcast('é'.repeat(list.packetBudget - 1))).toThrow(
      'does not fit into a packet',
    )
  })
})

describe('A string in the `secretKey` option', () => {
  const keyOf = (length) => Buffer.from(Array.from({ length }, (_, index) => 251 - 5 * index))
  const base64 = keyOf(32).toString('base64')

  it.each([16, 24, 32])(
    'is decoded as base64 when it encodes a key of %i bytes',
    async (length) => {
      const secretKey = `${keyOf(length).toString('base64')}\n`
      const list = await newCluster().start('a', { secretKey })
      expect(hex(list.keyring.primary)).toBe(hex(keyOf(length)))
    },
  )

  it.each([
    ['a passphrase of 16 characters', 'sixteencharacter'],
    ['a passphrase of 22 letters', 'correcthorsebatterysta'],
    ['a passphrase with spaces', 'correct horse battery staple and four'],
    ['a key in hexadecimal', hex(keyOf(16))],
    ['base64 with an invalid character', `${base64.slice(0, 9)}!${base64.slice(9)}`],
    ['the base64 of 20 bytes', keyOf(20).toString('base64')],
  ])('is refused if it is %s, and the error does not reveal the string', async (_, secretKey) => {
    const error = await newCluster()
      .start('a', { secretKey })
      .catch((thrown) => thrown)
    expect(error.code).toBe('ERR_KEY')
    expect(inspect(error, { depth: 9 })).not.toContain(secretKey.slice(0, 8))
  })

  it('is refused if it is empty, instead of turning encryption off', async () => {
    const starting = newCluster().start('a', { secretKey: '' })
    await expect(starting).rejects.toMatchObject({ code: 'ERR_KEY' })
  })
})

describe('A member that advertises an IPv6 address on a machine without IPv6', () => {
  /** Returns the hosts that it tries to bind, on a machine that has no IPv6. */
  async function hostsTried(bind) {
    const hosts = []
    const open = UdpTcpTransport.open.bind(UdpTcpTransport)
    const spy = vi.spyOn(UdpTcpTransport, 'open').mockImplementation(({ host }) => {
      hosts.push(host)
      if (host !== '::') return open({ host: '127.0.0.1', port: 0 })
      const data = { reason: 'EAFNOSUPPORT' }
      return Promise.reject(new MemberlistError('ERR_BIND', 'There is no IPv6.', { data }))
    })
    onTestFinished(() => spy.mockRestore())
    await Memberlist.create({
      bind,
      secretKey: new Uint8Array(16),
      advertise: { host: 'fd00::1' },
    }).then(
      (list) => list.shutdown(),
      (error) => hosts.push(error.code),
    )
    return hosts
  }

  it.each([
    [undefined, ['::', '0.0.0.0']],
    [{ port: 7000 }, ['::', '0.0.0.0']],
    [{ host: '0.0.0.0' }, ['0.0.0.0']],
    [{ host: '::' }, ['::', 'ERR_BIND']],
  ])('handles the `bind` option %j by trying the addresses in %j', async (bind, hosts) => {
    expect(await hostsTried(bind)).toEqual(hosts)
  })
})
