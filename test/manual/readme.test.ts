// @module-tag slow

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { runOnSources } from '../../packages/memberlist/test/shell/programs.ts'
import { Machine, MEMBER } from '../../packages/toolkit/test/support/processes.ts'
import { needs } from '../support/platform.ts'

const path = (name: string): string => join(import.meta.dirname, '../..', name)

/** The programs in a document. */
const programsOf = (document: string): string[] =>
  Array.from(
    readFileSync(path(document), 'utf8').matchAll(/^```js\n(.*?)^```/gms),
    ([, code]) => code,
  )
const [service, twentyLines, , requests] = programsOf('packages/memberlist/README.md')
const [membership, toolkit] = programsOf('README.md')

/** The path of a file that a newcomer has just written. */
function saved(name: string, code: string): string {
  const folder = path('node_modules/.cache/readme')
  mkdirSync(folder, { recursive: true })
  writeFileSync(`${folder}/${name}`, code)
  return `${folder}/${name}`
}

const runExample = (name: string, code: string) => runOnSources(saved(name, code))

it.each(['README.md', 'README.zh-CN.md'])('%s stays short enough to be read', (document) => {
  const text = readFileSync(path(document), 'utf8')
  expect(text.split('\n').length).toBeLessThanOrEqual(120)
  expect(text.match(/\]\(/g).length).toBeLessThanOrEqual(45)
})

describe('the membership program in the README', () => {
  it('finds a second process, and reports when that one is killed', async () => {
    needs('loopback addresses')
    const code = membership.replaceAll('127.0.0.1', '127.46.79.48')
    const both = [runExample('membership.mjs', code), runExample('membership.mjs', code)]
    for (const each of both) onTestFinished(() => each.kill())
    const [found] = await Promise.all(both.map((each) => each.printed(/ is here$/)))
    await both[1].kill()
    expect(await both[0].printed(/ failed$/)).toBe(found.replace('is here', 'failed'))
  })
})

describe('the toolkit program in the README', () => {
  const machine = new Machine()
  afterAll(() => machine.close())

  it('receives the greetings of all processes, and sends each report once', async () => {
    // Beside the toolkit, put together: from its sources it takes long to load.
    const file = join(dirname(MEMBER), 'hello.mjs')
    writeFileSync(file, toolkit.replace("'hearsay'", "'./toolkit.js'"))
    const shop = machine.checkout('shop')
    const minute = (): number => Math.floor(Date.now() / 60_000)
    const begin = minute()
    const one = machine.start(shop, {}, file)
    await one.says('this process sends the report')
    const both = [one, machine.start(shop, {}, file)]
    const names = await Promise.all(
      both.map(async (each) => (await each.says('hearsay: ')).split(' ')[1]),
    )
    for (const each of both) for (const name of names) await each.says(`${name} says hello`)
    const reports = both.flatMap(({ lines }) => lines.filter((line) => line.endsWith('report')))
    expect(reports.length).toBeLessThanOrEqual(1 + minute() - begin)
  })
})

describe('the code in the README of the library', () => {
  it('runs unchanged', async () => {
    const program = runExample('members.mjs', twentyLines)
    expect(await program.ended).toBe(0)
    expect(program.lines.map((line) => line.replace(/[\d.]+ ms/, 'N ms')).sort()).toEqual([
      '1000000 bytes by stream',
      '15 bytes by packet',
      'a ping took N ms',
      'joined 1: one is alive,two is alive',
      'one left',
      'two came: role=db',
      'two left',
    ])
  })
})

describe('the example of requests in the README of the library', () => {
  it('prints the reply and ends', async () => {
    const program = runExample('requests.mjs', requests)
    expect(await program.ended).toBe(0)
    expect(program.lines).toEqual(['hello, one'])
  })
})

it.each(['memberlist', 'kv'])('the unit test in the README of %s passes and ends', async (name) => {
  const code = programsOf(`packages/${name}/README.md`).find((each) => each.includes('t.after'))
  const program = runExample(`${name}-test.mjs`, code)
  expect(await program.ended).toBe(0)
  expect(program.lines).toContainEqual(expect.stringMatching(/ pass 1\b/))
})

describe('the example of a service in the README of the library', () => {
  it('finds the other instances on its host, and leaves gracefully when it is stopped', async () => {
    needs('loopback addresses')
    needs('signals')
    // On an address of its own, so that it meets no other test.
    const code = service.replaceAll('127.0.0.1', '127.46.79.46')
    const first = runExample('service.mjs', code)
    const found = first.line((line) => line.endsWith('is here'))
    const second = runExample('service.mjs', code)
    const name = (await found).replace(' is here', '')
    await second.line((line) => line.endsWith('is here'))
    await first.line((line) => line === `hello from ${name}`)
    second.child.kill('SIGTERM')
    expect(await second.ended).toBe(0)
    await first.line((line) => line === `${name} left`)
    first.child.kill('SIGINT')
    expect(await first.ended).toBe(0)
  })
})
