import { join } from 'node:path'
import { Process } from '../../support/index.ts'

export const program = join(import.meta.dirname, 'fixtures/neighbours.mjs')

/** Starts the fixture. `release` lets its requests, its producer and its listener finish. */
export async function start(setup = {}, runtime = [process.execPath], env = {}) {
  const child = new Process([...runtime, program], {
    env: { ...env, SETUP: JSON.stringify(setup) },
  })
  const { port, http2, pid } = await child.event((event) => 'port' in event)
  return {
    child,
    http2,
    pid,
    url: `http://127.0.0.1:${port}`,
    release: () => child.signal('SIGWINCH'),
    steps: () => child.events.flatMap(({ step }) => step ?? []),
  }
}
