import type { NetworkInterfaceInfo } from 'node:os'
import { describe, expect, it } from 'vitest'
import { advertiseHost, hostTowards } from '../../src/transport/advertise.ts'

const address = (host: string, internal: boolean): NetworkInterfaceInfo => {
  const rest = { address: host, internal, netmask: '', mac: '', cidr: null }
  return host.includes(':') ? { ...rest, family: 'IPv6', scopeid: 0 } : { ...rest, family: 'IPv4' }
}

const machine = (...hosts: string[]) => ({
  lo: [address('127.0.0.1', true), address('::1', true)],
  eth0: hosts.map((host) => address(host, false)),
})

describe('the address to advertise', () => {
  it.each([
    ['the bound address', '10.0.0.5', ['192.168.0.1'], '10.0.0.5'],
    ['a private address for 0.0.0.0', '0.0.0.0', ['8.8.8.8', '10.0.0.9', 'fd00::9'], '10.0.0.9'],
    [
      'a public address if there is no private address',
      '0.0.0.0',
      ['fe80::1', '8.8.8.8'],
      '8.8.8.8',
    ],
    ['never IPv6 for 0.0.0.0', '0.0.0.0', ['fd00::9'], undefined],
    ['a private IPv4 address for ::', '::', ['fd00::9', '10.0.0.9'], '10.0.0.9'],
    [
      'a private IPv6 address rather than a public IPv4 address',
      '::',
      ['8.8.8.8', 'fd00::9'],
      'fd00::9',
    ],
    ['never a link-local address', '::', ['fe80::1', '169.254.0.1'], undefined],
    ['undefined on a machine that has only loopback', '0.0.0.0', [], undefined],
  ])('is %s', (_what, bound, addresses, expected) => {
    expect(advertiseHost(bound, undefined, machine(...addresses))).toBe(expected)
  })

  it('stays the same while the machine still has that address', () => {
    const told = '10.0.0.9'
    expect(advertiseHost('0.0.0.0', told, machine('10.0.0.5', told))).toBe(told)
    expect(advertiseHost('0.0.0.0', told, machine('10.0.0.5'))).toBe('10.0.0.5')
  })

  it('belongs to a container bridge only if there is no other address', () => {
    const docker0 = [address('172.17.0.1', false)]
    expect(advertiseHost('0.0.0.0', undefined, { docker0, ...machine('8.8.8.8') })).toBe('8.8.8.8')
    expect(advertiseHost('0.0.0.0', undefined, { docker0, ...machine() })).toBe('172.17.0.1')
  })
})

describe('the local address chosen for reaching the peers', () => {
  const first = '172.19.0.2'
  const interfaces = {
    ...machine(first, '10.9.0.1', 'fdaa::2'),
    docker0: [address('172.17.0.1', false)],
  }
  const routes = {
    '10.9.0.2': '10.9.0.1',
    'fdaa::3': 'fdaa::2',
    '172.17.0.2': '172.17.0.1',
    '127.0.0.1': '127.0.0.1',
  }

  it.each([
    ['follows the route', ['10.9.0.2'], '10.9.0.1'],
    ['may be IPv6', ['fdaa::3'], 'fdaa::2'],
    ['is our own entry in the list of peers', ['fdaa::2'], 'fdaa::2'],
    [
      'is our own entry even if the list has an unrelated address',
      ['192.0.2.1', '10.9.0.1'],
      '10.9.0.1',
    ],
    ['stays the same if it reaches some of the peers', ['fdaa::3', '172.19.0.3'], first],
    ['ignores our own entry if that is the current address', [first, '10.9.0.2'], '10.9.0.1'],
    ['is never loopback or a bridge', ['127.0.0.1', '172.17.0.2'], undefined],
  ])('%s', async (_what, peers, expected) => {
    const route = (peer) => Promise.resolve(routes[peer] ?? first)
    expect(await hostTowards(peers, '::', first, interfaces, route)).toBe(expected)
  })
})
