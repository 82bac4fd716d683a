// `hearsay top` and `hearsay keys` on a real terminal, under a shell with job control.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import {
  hearsayOf,
  installDebian,
  Process,
  root,
  startAgent,
  temporaryFolder,
} from '../../support/index.ts'

beforeAll(() => installDebian('ps'))

const hearsay = hearsayOf()
  .map((word) => `'${word}'`)
  .join(' ')

/** Runs shell code as if somebody had typed it. `script` provides the terminal. */
function onTerminal(code) {
  const command = ['script', '--quiet', '--return', '--command', `set -m; ${code}`, '/dev/null']
  return new Process(command, { env: { SHELL: '/bin/bash', TERM: 'xterm', CI: '' } })
}

/** Runs the shell code that `wrap` makes of the command. */
async function topOnTerminal(wrap) {
  const { http } = await startAgent()
  return onTerminal(wrap(`${hearsay} top --http ${http}`))
}

it('top quits when the user presses q', async () => {
  const terminal = await topOnTerminal((top) => top)
  await terminal.printed(/Press q to quit/)
  terminal.writeLine('q')
  expect(await terminal.ended).toBe(0)
})

it('top draws its view as a background job, and leaves the keys to the shell', async () => {
  const terminal = await topOnTerminal((top) => `${top} & read; kill %1; wait; exit 7`)
  await terminal.printed(/Press Ctrl-C to quit/)
  terminal.writeLine('')
  expect(await terminal.ended).toBe(7)
})

it('top keeps drawing after Ctrl-Z and bg', async () => {
  const terminal = await topOnTerminal((top) => `${top}; bg; read; kill %1; wait; exit 7`)
  await terminal.printed(/Press q to quit/)
  terminal.child.stdin.write('\u001a')
  await terminal.printed(/Press Ctrl-C to quit/)
  terminal.writeLine('')
  expect(await terminal.ended).toBe(7)
})

const [OLD, NEW] = [1, 2].map((byte) => Buffer.alloc(32, byte).toString('base64'))
const use = `${hearsay} keys use ${NEW}`
const piped = `echo ${NEW} | ${hearsay} keys use -`
const npx = `npx --prefix '${root}' --no-install hearsay keys use ${NEW}`
const npmRun = `npm run --silent hearsay keys use ${NEW}`
const inScript = (command) => `sh -c "${command} && true"`

it.each([
  ['asks a person', use, 1],
  ['asks a person who pipes the key in', piped, 1],
  ['asks a person who uses npx', npx, 1],
  ['asks a person who uses another launcher', npmRun, 1],
  ['does not ask behind `timeout`', `timeout --foreground 60 ${use}`, 0],
  ['does not ask a script', inScript(use), 0],
  ['does not ask a script that ends with the command', `sh -c "true; ${use}"`, 0],
  ['does not ask a script that pipes the key in', inScript(piped), 0],
  ['does not ask a script that uses npx', inScript(npx), 0],
  ['does not ask a background job', `${use} & wait $!`, 0],
  ['does not ask without a controlling terminal', piped.replace('|', '| setsid --wait'), 0],
])('keys use, before it cuts off a member, %s', async (_, code, exitCode) => {
  const { gossip, http } = await startAgent(['--name', 'a', '--key', OLD])
  await startAgent(['--name', 'b', '--key', OLD, '--join', gossip])
  const keys = async () => await (await fetch(`http://${http}/v1/keys?members`)).json()
  await expect.poll(keys).toMatchObject({ members: [{ name: 'b' }] })
  const project = temporaryFolder()
  writeFileSync(join(project, 'package.json'), JSON.stringify({ scripts: { hearsay } }))
  const terminal = onTerminal(`cd '${project}'; export HEARSAY_HTTP=${http}; ${code}; exit $?`)
  await terminal.printed(/cuts the agent off/)
  terminal.writeLine('n')
  expect(await terminal.ended).toBe(exitCode)
})
