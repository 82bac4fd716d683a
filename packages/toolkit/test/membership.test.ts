import { expect, it } from 'vitest'
import type { FromMember } from '../src/member/messages.ts'
import { Membership } from '../src/membership.ts'
import { clusterSettings } from '../src/settings.ts'

const rest = {
  host: '127.0.0.1',
  port: 1,
  linkPort: 2,
  keepsMaps: true,
  isStuck: false,
  meta: new Uint8Array(),
}

async function opened() {
  const warnings: string[] = []
  const logger = { info: () => undefined, warn: (text: string) => warnings.push(text) }
  const hooks = { present: () => undefined, absent: () => undefined }
  let threadSays: (message: FromMember) => void = () => undefined
  const membership = new Membership(clusterSettings({ app: 'test', logger }), hooks, (hear) => {
    threadSays = hear
    return { send: () => undefined, leaveNow: () => undefined, stop: () => Promise.resolve() }
  })
  const opening = membership.open()
  threadSays({ type: 'opened', self: { name: 'one', ...rest } })
  await opening
  return { membership, threadSays, warnings }
}

it('a process that restarts on another port fails once, and joins with that port', async () => {
  const { membership, threadSays } = await opened()
  threadSays({ type: 'present', member: { ...rest, name: 'two' } })
  const told: string[] = []
  for (const event of ['join', 'fail'] as const) {
    membership.on(event, ({ member }) => told.push(`${event} ${member.port}`))
  }
  membership.restarted('two', '127.0.0.1:3')
  await new Promise(setImmediate)
  threadSays({ type: 'absent', name: 'two', how: 'failed' })
  threadSays({ type: 'present', member: { ...rest, name: 'two', port: 3 } })
  expect(told).toEqual(['fail 1', 'join 3'])
})

it('a process is told when the thread that keeps it in the cluster fails', async () => {
  const { threadSays, warnings } = await opened()
  threadSays({ type: 'not-opened', problem: { code: '', reason: 'out of memory' } })
  expect(warnings).toEqual([expect.stringMatching(/out of memory.*Restart this process/)])
})
