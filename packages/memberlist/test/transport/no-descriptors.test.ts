import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { connect } from 'node:net'
import os from 'node:os'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { Memberlist } from '../../src/index.ts'
import { advertiseHost, hostTowards, ownAddresses } from '../../src/transport/advertise.ts'
import { unreachableError } from '../../src/transport/errors.ts'
import { UdpTcpTransport } from '../../src/transport/udp-tcp.ts'
import { openTcpTransport } from '../../src/transport.ts'

ignoreStalls()

const noDescriptor = Object.assign(new Error('too many open files'), { code: 'EMFILE' })

describe('a member without a free file descriptor', () => {
  it('chooses its address from the interfaces that it last saw', async () => {
    const listing = vi.spyOn(os, 'networkInterfaces').mockImplementation(() => {
      throw noDescriptor
    })
    listing.mockReturnValueOnce({ eth0: [{ address: '10.0.0.5', internal: false }] })
    syncBuiltinESMExports()
    onTestFinished(() => {
      listing.mockRestore()
      syncBuiltinESMExports()
      ownAddresses()
    })
    ownAddresses()
    expect(advertiseHost('0.0.0.0')).toBe('10.0.0.5')
    expect(await hostTowards(['10.0.0.5'], '0.0.0.0', '10.9.9.9')).toBe('10.0.0.5')
  })

  it('names that cause when it cannot connect', () => {
    const { message } = unreachableError({ host: '10.0.0.6', port: 7946 }, noDescriptor)
    expect(message).toContain('This process has no free file descriptor')
  })
})

describe.each([
  ['UDP and TCP', (options) => UdpTcpTransport.open(options)],
  ['TCP only', openTcpTransport],
])('a member on %s that accepts a burst of connections', (_name, open) => {
  /** @param error what opening a file throws after each accepted connection, if anything */
  async function burst(count, error?) {
    const transport = await open({ host: '127.0.0.1', port: 0 })
    await using member = await Memberlist.create({ name: 'a', transport })
    const warnings = []
    member.on('warning', ({ code, text }) => warnings.push(`${code}: ${text}`))
    const opening = vi.spyOn(fs, 'openSync')
    if (error !== undefined) {
      opening.mockImplementation(() => {
        throw error
      })
    }
    syncBuiltinESMExports()
    await new Promise((resolve) => {
      let left = count
      const accepted = () => --left === 0 && setImmediate(resolve)
      subscribe('net.server.socket', accepted)
      onTestFinished(() => void unsubscribe('net.server.socket', accepted))
      for (let index = 0; index < count; index++) {
        const socket = connect(transport.local.port, '127.0.0.1').on('error', () => undefined)
        onTestFinished(() => void socket.destroy())
      }
    })
    const tests = opening.mock.calls.length
    opening.mockRestore()
    syncBuiltinESMExports()
    return { warnings, tests, acceptErrors: member.stats().transport.acceptErrors }
  }

  it('counts each connection, from the 32nd on, that leaves no descriptor free', async () => {
    expect((await burst(35, noDescriptor)).acceptErrors).toBe(4)
  })

  it('warns once that no descriptor is free', async () => {
    expect((await burst(35, noDescriptor)).warnings).toEqual([
      expect.stringMatching(/^transport: Incoming connections may be lost.*`ulimit -n`/),
    ])
  })

  it('counts no error while descriptors are free', async () => {
    expect((await burst(35)).acceptErrors).toBe(0)
  })

  it('counts no error if it is forbidden to open files', async () => {
    const denied = Object.assign(new Error('denied'), { code: 'ERR_ACCESS_DENIED' })
    expect((await burst(35, denied)).acceptErrors).toBe(0)
  })

  it('opens no file for fewer than 32 connections', async () => {
    expect((await burst(31)).tests).toBe(0)
  })
})
