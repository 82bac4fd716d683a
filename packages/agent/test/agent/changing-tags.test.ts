// @module-tag slow
import { expect, onTestFinished, test, vi } from 'vitest'
import { run } from '../commands/run.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'

/** Sends the body to a new agent. Returns the status, and the agent's member afterwards. */
async function putMeta(flags, body) {
  const ending = new AbortController()
  const io = fakeProcessIo({ interrupted: ending.signal })
  const places = ['--bind', '127.0.0.1:0', '--http', '127.0.0.1:0']
  const running = run(['agent', ...places, '-o', 'ndjson', '--meta', 'dc=a', ...flags], io)
  onTestFinished(async () => {
    ending.abort(new Error('SIGTERM'))
    await running
  })
  const { http } = await vi.waitFor(() => JSON.parse(io.stdout.lines[0]), { timeout: 20_000 })
  const { status } = await fetch(`http://${http}/v1/self/meta`, { method: 'PUT', body })
  return { status, ...(await (await fetch(`http://${http}/v1/self`)).json()) }
}

test.each([
  ['role=web', 200, { role: 'web' }],
  ['{"role":"web",', 400, { dc: 'a' }],
])(
  'PUT /v1/self/meta with %j at a Serf agent gives %i and the tags %j',
  async (body, ...expected) => {
    const { status, tags } = await putMeta(['--serf'], body)
    expect([status, tags]).toEqual(expected)
  },
)

test('Without --serf, PUT /v1/self/meta stores pairs as they are', async () => {
  expect((await putMeta([], 'role=web')).meta).toEqual({ text: 'role=web' })
})
