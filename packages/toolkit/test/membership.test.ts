import { expect, it } from 'vitest'
import { clusterSettings } from '../src/config/settings.ts'
import { Membership } from '../src/node/membership.ts'
import type { FromMember } from '../src/runtime/member/messages.ts'

it('a process is told when the thread that keeps it in the cluster fails', async () => {
  const warnings: string[] = []
  const logger = { info: () => undefined, warn: (text: string) => warnings.push(text) }
  const hooks = { present: () => undefined, absent: () => undefined }
  let threadSays: (message: FromMember) => void = () => undefined
  const membership = new Membership(clusterSettings({ app: 'test', logger }), hooks, (hear) => {
    threadSays = hear
    return { send: () => undefined, leaveNow: () => undefined, stop: () => Promise.resolve() }
  })
  const opening = membership.open()
  const meta = new Uint8Array()
  const rest = { host: '127.0.0.1', port: 1, linkPort: 2, keepsMaps: true, isStuck: false }
  threadSays({ type: 'opened', self: { name: 'one', meta, ...rest } })
  await opening
  threadSays({ type: 'not-opened', problem: { code: '', reason: 'out of memory' } })
  expect(warnings).toEqual([expect.stringMatching(/out of memory.*Restart this process/)])
})
