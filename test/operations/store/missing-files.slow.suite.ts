import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { hearsayOf, run, startAgent, temporaryFolder } from '../../support/index.ts'

it('an idle lone agent notices that its store was deleted, and its advice saves the keys', async () => {
  const [data, backup] = [temporaryFolder(), join(temporaryFolder(), 'keys.ndjson')]
  const put = { method: 'PUT', body: 'value' }
  const agent = await startAgent(['--data-dir', data])
  await agent.fetch('/v1/kv/key', put)
  rmSync(join(data, 'kv'), { recursive: true })

  const { text } = await agent.event({ event: 'warning', code: 'data-gone' })
  expect(text).toContain('hearsay kv export')
  expect((await agent.fetch('/v1/kv/later', put)).ok).toBe(false)
  expect(await (await agent.fetch('/readyz')).json()).toMatchObject({
    reasons: [{ code: 'data-gone' }],
  })

  await run([...hearsayOf(), 'kv', 'export', backup, '--http', agent.http])
  await agent.stop()
  const restarted = await startAgent(['--data-dir', data])
  await run([...hearsayOf(), 'kv', 'import', backup, '--http', restarted.http])
  expect(await (await restarted.fetch('/v1/kv/key')).text()).toBe('value')
})
