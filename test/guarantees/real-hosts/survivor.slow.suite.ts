import { expect, it } from 'vitest'
import { type Agent, createNetwork, startAgent, until } from '../../support/index.ts'

const headers = { authorization: 'Bearer a-token-for-this-test' }

it('the last surviving agent stays ready with --ready-when-cut-off, and only with that flag', async () => {
  const network = await createNetwork()
  const [near, far] = network.hosts(2)
  const start = (host: typeof near, port: number, ...flags: string[]) =>
    startAgent(['--bind', `${host.address}:${port}`, '--join', `${near.address}:7946`, ...flags], {
      host,
      env: { HEARSAY_TOKEN: 'a-token-for-this-test' },
    })
  const readiness = async (agent: Agent) => await (await agent.fetch('/readyz')).text()
  const survivor = await start(near, 7_946, '--ready-when-cut-off')
  const lost = await Promise.all([start(far, 7_946), start(far, 7_947)])
  await until('all are ready', async () =>
    (await Promise.all([survivor, ...lost].map(readiness))).every((text) =>
      text.includes('"ready"'),
    ),
  )
  await lost[0].fetch('/v1/kv/config?acks=2&timeout=20s', { method: 'PUT', body: 'real', headers })
  // The flag applies once the agent is sure to have the cluster's keys, some seconds after its start.
  // A conditional write waits for that too.
  const ifAbsent = { ...headers, 'if-none-match': '*' }
  const written = await survivor.fetch('/v1/kv/other', {
    method: 'PUT',
    body: '',
    headers: ifAbsent,
  })
  expect(written.ok).toBe(true)

  // The agent without the flag loses its two peers at the same moment.
  network.cut([near], [far])
  await lost[1].kill()
  const failures = () => survivor.events.filter(({ event }) => event === 'fail').length
  const answers = new Set<string>()
  await until('the losses are known', async () => {
    answers.add(await readiness(survivor))
    return failures() === 2 && (await readiness(lost[0])).includes('cut-off')
  })
  answers.add(await readiness(survivor))
  expect([...answers]).toEqual(['{"status":"ready"}\n'])
  expect(await (await survivor.fetch('/v1/kv/config', { headers })).text()).toBe('real')
})
