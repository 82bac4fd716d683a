import { afterAll, afterEach, beforeAll, expect, it } from 'vitest'
import { Cluster } from './agent.ts'
import { Pages } from './pages.ts'

const pages = new Pages()
const cluster = new Cluster()

beforeAll(() => cluster.start(['other', 'watched']))
afterEach(() => pages.closeAll())
afterAll(async () => {
  await pages.stop()
  await cluster.stop()
})

it("a browser's EventSource resumes after the agent restarts, even if it had not received any event before", async () => {
  const [other, agent] = cluster.agents
  const page = await pages.open(`${agent.url}/healthz`)
  const received = await page.evaluateHandle(async () => {
    const open = async (path: string) => {
      const events: unknown[] = []
      const source = new EventSource(path)
      for (const type of ['message', 'gap']) {
        source.addEventListener(type, ({ data }) => events.push(JSON.parse(String(data))))
      }
      await new Promise((resolve) => source.addEventListener('open', resolve))
      return events
    }
    return {
      changes: await open('/v1/kv?prefix=config/&watch'),
      events: await open('/v1/events'),
      messages: await open('/v1/topics/news'),
    }
  })
  await agent.kill()
  await other.call('kv/config/mode', { method: 'PUT', body: 'changed' })
  cluster.add(await agent.restart())
  await expect
    .poll(() => received.jsonValue(), { timeout: 30_000 })
    .toEqual({
      changes: [
        expect.objectContaining({ type: 'reset' }),
        expect.objectContaining({ key: 'config/mode', value: { text: 'changed' } }),
      ],
      events: expect.arrayContaining([expect.objectContaining({ event: 'ready' })]) as unknown,
      messages: [{ event: 'gap', reason: 'reconnected' }],
    })
})
