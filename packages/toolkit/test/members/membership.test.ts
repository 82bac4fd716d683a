import { expect, it } from 'vitest'
import { Membership } from '../../src/node/members/membership.ts'
import type { FromMember } from '../../src/runtime/member/messages.ts'
import { fakeClock } from '../support/fake-clock.ts'

it('a process logs a warning when its gossip thread fails', async () => {
  const warnings: string[] = []
  const logger = { info: () => undefined, warn: (text: string) => warnings.push(text) }
  let threadSays: (message: FromMember) => void = () => undefined
  const startMember = (receive: typeof threadSays) => {
    threadSays = receive
    return { send: () => undefined, leaveNow: () => undefined, stop: () => Promise.resolve() }
  }
  const membership = new Membership({ clock: fakeClock, startMember }, logger)
  const opening = membership.open(undefined)
  const meta = new Uint8Array()
  const rest = { host: '127.0.0.1', port: 1, linkPort: 2, keepsMaps: true, isStuck: false }
  threadSays({ type: 'opened', self: { name: 'one', meta, ...rest } })
  await opening
  threadSays({ type: 'not-opened', reason: 'out of memory' })
  expect(warnings).toEqual([expect.stringMatching(/out of memory.*Restart this process/)])
})
