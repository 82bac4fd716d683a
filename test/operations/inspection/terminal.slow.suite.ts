// `hearsay top` on a real terminal, under a shell with job control.
import { beforeAll, expect, it } from 'vitest'
import { hearsayOf, installDebian, Process, startAgent } from '../../support/index.ts'

beforeAll(() => installDebian('ps'))

/** Runs the shell code that `wrap` makes of the command. `script` provides the terminal. */
async function topOnTerminal(wrap) {
  const { http } = await startAgent()
  const top = [...hearsayOf(), 'top', '--http', http].map((word) => `'${word}'`).join(' ')
  const command = ['script', '--quiet', '--return', '--command', `set -m; ${wrap(top)}`]
  return new Process([...command, '/dev/null'], { env: { SHELL: '/bin/bash', TERM: 'xterm' } })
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
