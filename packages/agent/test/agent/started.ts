import { expect, onTestFinished, vi } from 'vitest'
import { run } from '../commands/run.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'

export const eventually = (check) => vi.waitFor(check, { timeout: 20_000 })

/** Starts an agent within this process, on free ports. It stops when the test ends. */
export async function started(flags, environment = {}) {
  const ending = new AbortController()
  const io = fakeProcessIo({ interrupted: ending.signal, environment })
  const places = ['--bind', '127.0.0.1:0', '--http', '127.0.0.1:0']
  const running = run(['agent', ...places, '-o', 'ndjson', ...flags], io)
  /** Resolves with the agent's log. */
  const stop = async () => {
    ending.abort(new Error('SIGTERM'))
    return (await running).stderr
  }
  onTestFinished(stop)
  const ready = await eventually(() => JSON.parse(io.stdout.lines[0]))
  const { gossip, http } = ready
  const get = async (path) => await (await fetch(`http://${http}${path}`)).json()
  const command = (...words) => run([...words, '--http', http])
  const put = (key) => fetch(`http://${http}/v1/kv/${key}`, { method: 'PUT', body: '42' })
  const reaches = (state) =>
    eventually(async () => expect(await get('/readyz')).toMatchObject(state))
  return { command, get, gossip, http, put, reaches, ready, stop }
}
