import { expect, it } from 'vitest'
import { hearsayOf, Process, startAgent } from '../../support/index.ts'

it('while a new agent waits for an unresponsive peer, it reports that keys may be missing', async () => {
  const holder = await startAgent()
  await holder.fetch('/v1/kv/config', { method: 'PUT', body: 'real' })
  holder.signal('SIGSTOP')
  const starting = await startAgent(['--join', holder.gossip])
  const early = await starting.fetch('/v1/kv/config')
  expect([early.status, early.headers.get('hearsay-incomplete')]).toEqual([404, 'true'])
  const command = new Process([...hearsayOf(), 'kv', 'export', '--http', starting.http])
  expect(await command.ended).toBe(1)
  expect(command.stderr).toContain(`it cannot reach ${holder.gossip}`)
  holder.signal('SIGCONT')
  const read = async () => {
    const answer = await starting.fetch('/v1/kv/config')
    return [await answer.text(), answer.headers.get('hearsay-incomplete')]
  }
  await expect.poll(read).toEqual(['real', null])
})
