// What a new user types first, and gets wrong first.
import { once } from 'node:events'
import { existsSync, readdirSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { defer, hearsayOf, ON_BUILD, Process, root, until } from '../../support/index.ts'

const files = readdirSync(join(root, 'examples'))
  .map((name) => `examples/${name.endsWith('.mjs') ? name : `${name}/main.ts`}`)
  .filter((file) => existsSync(join(root, file)))

function start(file, args = [], env = {}) {
  const node = file.endsWith('.ts') ? [process.execPath, ...ON_BUILD] : [process.execPath]
  return new Process([...node, file, ...args], { cwd: root, env })
}

async function outcome(...given) {
  const program = start(...given)
  return [await program.ended, program.output.trim()]
}

it.each([...files, 'scripts/example.mjs'])('%s --help says how to use it', async (file) => {
  expect(await outcome(file, ['--help'])).toEqual([0, expect.stringMatching(/^usage: /)])
})

it('an example reports an unknown option, and shows its usage', async () => {
  const [code, text] = await outcome('examples/key-value/main.ts', ['--member', 'a'])
  expect([code, text]).toEqual([2, expect.stringMatching(/^Unknown option '--member'.*usage: /s)])
  expect(text).not.toMatch(/^ +at /m)
})

it('an example prints a one-line error if its port is taken or invalid, and says how to choose another port', async () => {
  const taken = createServer().listen(4_001, '127.0.0.1')
  defer(() => void taken.close())
  await once(taken, 'listening')
  expect(await outcome('examples/key-value/main.ts')).toEqual([
    1,
    'Port 4001 is taken. Choose another with --port.',
  ])
  expect(await outcome('examples/key-value/main.ts', ['--port', 'http'])).toEqual([
    1,
    'Port http cannot be used. Choose another with --port.',
  ])
  expect(await outcome('examples/rooms/main.ts', [], { PORT: '4001' })).toEqual([
    1,
    'Port 4001 is taken. Choose another with the variable PORT.',
  ])
})

it.each([
  ['examples/alertmanager/main.ts', ['--peer', '127.0.0.1:9']],
  ['examples/dskit-ring/main.ts', ['--peer', '127.0.0.1:9']],
  ['examples/chat.mjs', ['ann', '127.0.0.1:9']],
])('%s reports an unreachable peer without a stack trace', async (file, args) => {
  const [code, text] = await outcome(file, args)
  expect([code, text]).toEqual([1, expect.stringContaining('127.0.0.1:9')])
  expect(text).not.toMatch(/^ +at /m)
})

it('the key/value example shares keys with the demo when it is started as the demo suggests', async () => {
  const demo = new Process([...hearsayOf(), 'cluster', '--kv', 'go-example'])
  const hint = await demo.printed(/npm run example key-value/)
  const example = start('examples/key-value/main.ts', hint.split(' -- ')[1].trim().split(' '))
  const http = (await example.printed(/^http /)).replace(' ', '://')
  const read = async (at, key) => (await fetch(`${at}/get?key=${key}`)).text()
  const agent = 'http://127.0.0.1:4003'
  // This protocol sends a write only to the members that the writer knows.
  await example.printed(/^node-3 joined/)
  const port = (await example.printed(/^gossip /)).split(':')[1]
  const members = async () => (await fetch(`${agent}/v1/members`)).text()
  await until('the agent knows the example', async () =>
    (await members()).includes(`"port":${port}`),
  )
  await fetch(`${http}/add?key=foo&val=bar`)
  await fetch(`${agent}/add?key=city&val=Oslo`)
  await until('the agent has the key', async () => (await read(agent, 'foo')) === 'bar')
  await until('the example has the key', async () => (await read(http, 'city')) === 'Oslo')
  await demo.stop()
  expect(demo.output).not.toMatch(/demo failed|kv-wire/)
})
