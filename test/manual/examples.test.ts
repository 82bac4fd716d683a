// @module-tag slow
import { describe, expect, it, onTestFinished } from 'vitest'
import { runProgram as example } from '../../packages/memberlist/test/shell/programs.ts'
import { needs } from '../support/platform.ts'

describe('among the example programs,', () => {
  it('`registry` finds live backends by their metadata, and skips one that drains', async () => {
    const program = example('registry')
    expect(await program.ended).toBe(0)
    expect(program.lines).toEqual([
      'images-1: join -> the gateway routes to images-1',
      'images-2: join -> the gateway routes to images-1, images-2',
      'two requests were answered by images-1, images-2',
      'images-1: update -> the gateway routes to images-2',
      'two requests were answered by images-2, images-2',
    ])
  })

  it('`registry` answers every request while one backend replaces another', async () => {
    needs('signals')
    const start = (...args) => {
      const program = example('registry', ...args)
      onTestFinished(() => program.kill())
      return program
    }
    const gateway = start('gateway')
    const [url, address] = (await gateway.line(() => true)).match(/\S*127\.0\.0\.1:\d+/g)
    const startBackend = async () => {
      const program = start('backend', address)
      const [name] = (await program.line(() => true)).split(' ')
      while ((await (await fetch(url)).text()) !== name);
      return program
    }
    const old = await startBackend()
    await startBackend()
    old.child.kill('SIGTERM')
    const statuses = new Set()
    while (old.child.exitCode === null) {
      const response = await fetch(url)
      await response.text()
      statuses.add(response.status)
    }
    expect(old.child.exitCode).toBe(0)
    expect(statuses).toEqual(new Set([200]))
  })

  it('`counter` reaches the same total on every member', async () => {
    const program = example('counter')
    expect(await program.ended).toBe(0)
    expect(program.lines).toEqual([
      'two has 5 from joining',
      'one counts 10',
      'two counts 10',
      'three counts 10',
      'three restarts, counts 1 more, joins, and has 11',
    ])
  })

  it('`chat` delivers each line to every member once, and announces joins and leaves', async () => {
    const ann = example('chat', 'ann')
    const address = (await ann.line((line) => line.startsWith('* ann is at'))).split(' ').at(-1)
    const bob = example('chat', 'bob', String(address))
    const cid = example('chat', 'cid', String(address))
    const all = [ann, bob, cid]
    await Promise.all(['bob', 'cid'].map((name) => ann.line((line) => line === `* ${name} came`)))
    await bob.line((line) => line === '* cid came')
    await cid.line((line) => line === '* bob came')
    bob.child.stdin?.write(`${'好'.repeat(500)}\n${'好'.repeat(400)}\n${'x'.repeat(600)}\n`)
    await bob.line((line) => line.startsWith('* not sent'))
    for (const text of ['好'.repeat(400), 'x'.repeat(600)])
      await ann.line((line) => line === `bob: ${text}`)
    bob.child.stdin?.write('hello\n')
    ann.child.stdin?.write('hello bob\n')
    for (const each of [ann, cid]) await each.line((line) => line === 'bob: hello')
    for (const each of [bob, cid]) await each.line((line) => line === 'ann: hello bob')
    bob.child.stdin?.end()
    expect(await bob.ended).toBe(0)
    await ann.line((line) => line === '* bob left')
    for (const { child } of [ann, cid]) child.stdin?.end()
    expect(await Promise.all([ann.ended, cid.ended])).toEqual([0, 0])
    for (const { lines } of all) {
      const spoken = lines.filter((line) => !line.startsWith('*'))
      expect(new Set(spoken).size).toBe(spoken.length)
    }
  })
})
