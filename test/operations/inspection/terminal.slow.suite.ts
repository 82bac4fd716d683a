// `hearsay top` on a real terminal, under a shell with job control.
import { beforeAll, expect, it } from 'vitest'
import { hearsayOf, installDebian, Process, startAgent } from '../../support/index.ts'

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
