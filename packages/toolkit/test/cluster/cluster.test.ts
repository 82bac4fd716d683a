// @module-tag slow

import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { constants } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { test as base, describe, expect, vi } from 'vitest'
import { has, needs } from '../../../../test/support/platform.ts'
import { variants } from '../../../../test/support/variants.ts'
import { Machine, MEMBER, type Program, WORKERS } from '../support/processes.ts'

// Starting a process can be slow on a busy machine.
vi.setConfig({ testTimeout: 90_000 })

const it = base.extend<{ machine: Machine }>({
  // Vitest reads a fixture's dependencies from its destructured parameter.
  // biome-ignore lint/correctness/noEmptyPattern: this one needs nothing
  machine: async ({}, use) => {
    const machine = new Machine()
    await use(machine)
    await machine.close()
  },
})

describe('processes that are started from the same project checkout', () => {
  it('find each other without any options, and exchange messages', async ({ machine }) => {
    const shop = machine.checkout('shop')
    const one = machine.start(shop)
    const name = (await one.says('ready')).split(' ')[1]
    one.tell('subscribe')
    await one.says('subscribed')
    const two = machine.start(shop)
    expect(await two.says('ready')).toMatch(/ 2$/)
    await one.says('join')
    // A message that is sent during a new subscription may become a gap. Wait for a message that
    // follows the subscription.
    two.tell('subscribe')
    two.tell('publish subscribed')
    await one.says('got subscribed')
    one.tell('publish hello')
    expect(await two.says('got hello')).toBe(`got hello ${name}`)
    expect(await one.says('got hello')).toBe(`got hello ${name}`)
    await one.says('published 2')
  })

  it('find each other on an IPv6 address', async ({ machine, skip }) => {
    needs('IPv6', { skip })
    const shop = machine.checkout('shop')
    const one = machine.start(shop, { HEARSAY_BIND: '::1' })
    await one.says('ready')
    const two = machine.start(shop, { HEARSAY_BIND: '::1' })
    expect(await two.says('ready')).toMatch(/ 2$/)
  })

  it('join as node:cluster workers on separate ports, and exit when the primary disconnects them', async ({
    machine,
  }) => {
    const primary = machine.start(machine.checkout('shop'), {}, WORKERS)
    await primary.says('other')
    const answers = () => primary.lines.filter((line) => /^(?:other|self)/.test(line))
    await vi.waitUntil(() => answers().length >= 4, { timeout: 80_000 })
    expect(answers().sort()).toEqual(['other true', 'other true', 'self true', 'self true'])
    // A `listening` event would make PM2 consider the worker ready, and stop the worker that it
    // replaces.
    expect(primary.lines).not.toContain('listening')
    primary.tell('let go')
    expect(await primary.ended).toBe(0)
    expect(primary.lines.filter((line) => line === 'ended 0')).toHaveLength(2)
  })

  it('can join from a program that is run with `node --eval`', ({ machine }) => {
    const text = `await import(${JSON.stringify(pathToFileURL(MEMBER).href)}); process.exit()`
    const cwd = machine.checkout('shop')
    const env = { PATH: process.env['PATH'] ?? '', TMPDIR: cwd }
    const program = ['--input-type=module', '--eval', text]
    expect(execFileSync(process.execPath, program, { cwd, env }).toString()).toMatch(/^ready /m)
  })

  it('load a NODE_OPTIONS preload once, and not again in the gossip thread', async ({
    machine,
  }) => {
    const shop = machine.checkout('shop')
    writeFileSync(join(shop, 'first.cjs'), 'console.log("loaded")')
    const program = machine.start(shop, { NODE_OPTIONS: '--require ./first.cjs' })
    await program.says('ready')
    expect(program.lines.filter((line) => line === 'loaded')).toHaveLength(1)
  })

  it('exit at the end of a test run, even with an open subscription', async ({ machine }) => {
    const program = machine.start(machine.checkout('shop'), { NODE_TEST_CONTEXT: 'child' })
    await program.says('ready')
    program.tell('subscribe')
    program.tell('publish hello')
    await program.says('got hello')
    program.child.stdin?.end()
    expect(await program.ended).toBe(0)
  })

  it('do not join processes of another checkout, or of another app in the same checkout', async ({
    machine,
  }) => {
    const shop = machine.checkout('shop')
    await machine.start(shop).says('ready')
    expect(await machine.start(machine.checkout('shop')).says('ready')).toMatch(/ 1$/)
    expect(await machine.start(shop, { HEARSAY_LABEL: 'worker' }).says('ready')).toMatch(/ 1$/)
  })
})

/** The ways to end a program, each with its expected exit code. */
const endings = {
  'process.exit': { end: (program: Program) => program.tell('exit 3'), code: 3 },
  'the end of its work': { end: (program: Program) => program.tell('end'), code: 0 },
  SIGTERM: { end: (program: Program) => program.child.kill('SIGTERM'), code: 143 },
  'an emitted SIGTERM': { end: (program: Program) => program.tell('emit'), code: 143 },
  SIGINT: { end: (program: Program) => program.child.kill('SIGINT'), code: 130 },
  SIGUSR2: {
    end: (program: Program) => program.child.kill('SIGUSR2'),
    code: 128 + constants.signals.SIGUSR2,
  },
  'an earlier listener for exit': {
    end: (program: Program) => program.tell('exit-in-exit'),
    code: 4,
  },
} as const

// These tests mostly wait for peers to notice an exit, so they run concurrently.
describe.concurrent('a process that stalls, exits or crashes', () => {
  it('is not assigned any keys while its main thread is blocked, or after it has received SIGTERM', async ({
    machine,
    skip,
  }) => {
    needs('signals', { skip })
    const shop = machine.checkout('shop')
    const one = machine.start(shop)
    await one.says('ready')
    const two = machine.start(shop)
    await two.says('ready')
    await one.says('join')
    for (const each of [one, two]) {
      each.tell('own')
      await each.says('owns')
    }
    const freed = join(shop, 'freed')
    one.tell(`block ${freed}`)
    await two.says('owns 100')
    writeFileSync(freed, '')
    await one.says('blocked')
    two.tell('drain')
    await two.says('will drain')
    two.child.kill('SIGTERM')
    await two.says('owns 0')
    await one.says('owns 100')
  })

  it('is reported as having left if it gets SIGTERM while still joining', async ({
    machine,
    skip,
  }) => {
    needs('signals', { skip })
    const shop = machine.checkout('shop')
    const stays = machine.start(shop)
    const port = /-(\d+) /.exec(await stays.says('ready'))?.[1]
    // This server accepts connections but never answers, which keeps the process joining.
    const silent = createServer().listen(0, '127.0.0.1')
    await once(silent, 'listening')
    const silentPort = (silent.address() as AddressInfo).port
    const joins = machine.start(shop, {
      HEARSAY_JOIN: `127.0.0.1:${port},127.0.0.1:${silentPort}`,
    })
    const name = (await stays.says('join')).split(' ')[1]
    joins.child.kill('SIGTERM')
    expect(await joins.ended).toBe(143)
    expect(joins.lines).toEqual([])
    expect(await stays.says('leave')).toBe(`leave ${name}`)
    silent.close()
  })

  it('keeps its port reserved after a crash, so that test runs and processes from other checkouts do not take it', async ({
    machine,
  }) => {
    const shop = machine.checkout('shop')
    const stays = machine.start(shop)
    await stays.says('ready')
    const crashes = machine.start(shop)
    const name = (await crashes.says('ready')).split(' ')[1]
    crashes.child.kill('SIGKILL')
    await crashes.ended
    const other = machine.start(machine.checkout('shop'))
    expect(await other.says('ready')).toMatch(/ 1$/)
    const test = machine.start(shop, { NODE_ENV: 'test' })
    // A default name ends with the port.
    expect((await test.says('ready')).split(' ')[1]).not.toBe(name)
    await stays.says(`fail ${name}`)
    expect(other.lines.filter((line) => line.startsWith('join'))).toEqual([])
  })

  const secret = randomBytes(32).toString('base64')
  const keys = variants(
    ['with a key', { HEARSAY_KEY: secret, HEARSAY_BIND: '127.0.0.1' }],
    ['without a key', {}],
  )
  it.for(keys)(
    'delivers the messages that it published right before process.exit(): %s',
    async ([, key], { machine }) => {
      const shop = machine.checkout('shop')
      const stays = machine.start(shop, key)
      stays.tell('subscribe')
      await stays.says('subscribed')
      // Start the publisher later, so that it knows of the subscription before its first message.
      const exits = machine.start(shop, key)
      exits.tell('publish zero')
      await stays.says('got zero')
      exits.tell('last-words')
      await Promise.all([stays.says('got three'), exits.ended])
      const heard = stays.lines.filter((line) => /^(?:got|gap)/.test(line))
      expect(heard.map((line) => line.split(' ')[1])).toEqual(['zero', 'one', 'two', 'three'])
    },
  )

  it.for(keys)(
    'delivers its last message to a peer whose event loop is blocked, even if that peer writes to the connection before reading (%s)',
    async ([, key], { machine }) => {
      const shop = machine.checkout('shop')
      const [stays, exits] = [machine.start(shop, key), machine.start(shop, key)]
      stays.tell('subscribe')
      await stays.says('subscribed')
      exits.tell('publish first')
      // The message may race with the subscription. Either way, the publisher knows of the
      // subscription afterwards.
      await Promise.race([stays.says('got first'), stays.says('gap')])
      const freed = join(shop, 'freed')
      stays.tell(`block ${freed} subscribe`)
      await stays.says('blocks')
      exits.tell('publish last')
      exits.tell('end')
      await exits.ended
      const before = stays.lines.length
      writeFileSync(freed, '')
      await stays.says('got last')
      expect(stays.lines.slice(before).find((line) => /^(?:got last|gap)/.test(line))).toMatch(
        /^got/,
      )
    },
  )

  it.for(keys)(
    'causes a `leave` event if it exits in an orderly way, but a `fail` event and a message gap if it crashes (%s)',
    // A goodbye has a time limit, which could be missed if eighteen processes ended at once.
    { concurrent: false },
    async ([, key], { machine }) => {
      const shop = machine.checkout('shop')
      const stays = machine.start(shop, key)
      await stays.says('ready')
      stays.tell('subscribe')
      await stays.says('subscribed')
      const crashes = machine.start(shop, key)
      const possible = Object.entries(endings).filter(
        ([how]) => has('signals') || !how.startsWith('SIG'),
      )
      const leaving = possible.map(([, ending]) => ({
        ...ending,
        program: machine.start(shop, key),
      }))
      const nameOf = async (program: Program): Promise<string> => {
        const name = (await program.says('ready')).split(' ')[1]
        program.tell(`publish by-${name}`)
        await stays.says(`got by-${name}`)
        await program.says('published')
        return name
      }
      const crashed = await nameOf(crashes)
      const left = await Promise.all(leaving.map(({ program }) => nameOf(program)))

      for (const { program, end } of leaving) end(program)
      expect(await Promise.all(leaving.map(({ program }) => program.ended))).toEqual(
        leaving.map(({ code }) => code),
      )
      for (const name of left) await stays.says(`leave ${name}`)
      crashes.child.kill('SIGKILL')
      await stays.says(`fail ${crashed}`)
      await stays.says(`gap ${crashed} failed`)
      expect(stays.lines.filter((line) => /^(?:gap|fail)/.test(line)).sort()).toEqual([
        `fail ${crashed}`,
        `gap ${crashed} failed`,
      ])
    },
  )
})
