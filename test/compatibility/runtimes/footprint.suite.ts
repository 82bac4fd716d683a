// What once made a start cost more memory. The benchmarks have the figures.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { root, run } from '../../support/index.ts'

async function start(thread: boolean, ...flags: string[]) {
  const program = join(import.meta.dirname, 'fixtures/start.cjs')
  return JSON.parse(await run([process.execPath, ...flags, program, String(thread)]))
}

it('the main thread loads the gossip code only if gossip runs on that thread', async () => {
  const gossip = ['Engine', 'Memberlist', 'UdpTcpTransport']
  expect((await start(false)).classes).toEqual(expect.arrayContaining(gossip))
  const { classes } = await start(true)
  expect(classes).toContain('LinkNode')
  expect(classes.filter((name) => gossip.includes(name))).toEqual([])
})

it('starting a cluster needs no locale data', async () => {
  // Without a worker, the fixture also sees the calls of the gossip protocol.
  for (const thread of [true, false]) expect((await start(thread)).localeCalls).toEqual([])
})

it.for([
  ['@hearsay/memberlist', "Memberlist.create({ bind: { host: '127.0.0.1', port: 0 } })"],
  ['hearsay', "joinCluster({ bind: { host: '127.0.0.1' }, join: [], logger: false })"],
])('a first start with %s loads few files, and neither zlib nor TLS', async ([name, call]) => {
  const program = `require('${name}').${call}.then(() => {
      const builtIns = process.moduleLoadList.filter((each) => /^NativeModule (zlib|tls)$/.test(each))
      console.log(JSON.stringify({ builtIns, files: Object.keys(require.cache) }))
      process.exit()
    })`
  const command = [process.execPath, '--eval', program]
  const { builtIns, files } = JSON.parse(await run(command, { cwd: root }))
  expect(builtIns).toEqual([])
  expect(files.length).toBeLessThan(10)
})

it('the worker thread starts even if code generation from strings is disallowed', async () => {
  await expect(start(true, '--disallow-code-generation-from-strings')).resolves.toBeDefined()
})

it.for([
  'hearsay',
  'hearsay/testing',
  ...['kv', 'memberlist', 'serf', 'simulator'].map((name) => `@hearsay/${name}`),
])('an import of %s finds every export of its CommonJS file', async (name) => {
  const program = `import * as imported from '${name}'
      import { createRequire } from 'node:module'
      const require = createRequire(import.meta.url)
      const missing = Object.entries(require('${name}')).filter(([key, value]) => value === undefined || imported[key] !== value)
      console.log(JSON.stringify(missing))`
  const command = [process.execPath, '--input-type=module', '--eval', program]
  expect(JSON.parse(await run(command, { cwd: root }))).toEqual([])
})

it("the built JavaScript is ASCII without doc comments, and contains the worker's code only once", () => {
  const folder = join(root, 'packages/toolkit/dist')
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.c?js$/.test(name) && !name.startsWith('types'))
    .map((name) => ({ name, text: readFileSync(join(folder, name), 'utf8') }))
  const having = (pattern: RegExp) =>
    files.flatMap(({ name, text }) => (text.match(pattern) ?? []).map(() => name))
  expect(having(/[^\t\n -~]/g)).toEqual([])
  expect(having(/^\s*\/\*\*/gm)).toEqual([])
  expect(having(/data:text\/javascript/g)).toEqual([])
  expect(having(/\bMemberHost=class\b/g)).toEqual(['start-on-nodejs.cjs', 'start-on-nodejs.js'])
})
