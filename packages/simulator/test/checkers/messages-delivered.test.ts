import { describe, expect, it } from 'vitest'
import { messagesDelivered } from '../../src/checkers/messages-delivered.ts'

/** Whom the checker misses a message at, of members at these hosts that it was meant for. */
function missedAt(
  reached: Readonly<Record<string, boolean>>,
  { stranded = '' } = {},
): readonly string[] {
  const missed: string[] = []
  const members = Object.keys(reached).map((host, index) => {
    const running = { size: host === stranded ? 1 : 3 }
    const joined = host === stranded ? ['gone'] : []
    return {
      host,
      name: host,
      index,
      processNumber: 1,
      isLive: true,
      hasLeft: false,
      running,
      joined,
    }
  })
  const message = {
    id: 0,
    from: 0,
    audience: members.map(() => 1),
    reachedAt: Object.values(reached).map((isReached) => (isReached ? 5 : Number.NaN)),
  }
  const world = {
    members,
    userMessages: [message],
    violated: (_checker: string, { host }: { host: string }) => missed.push(host),
  }
  messagesDelivered(world as unknown as Parameters<typeof messagesDelivered>[0]).finish?.()
  return missed
}

describe('the checker for user messages', () => {
  it('reports a running member that missed a message which another member received', () => {
    expect(missedAt({ a: true, b: false, c: true })).toEqual(['b'])
    expect(missedAt({ a: false, b: false, c: false })).toEqual([])
  })

  it('does not report a member that never managed to join, since no other member can know about it', () => {
    expect(missedAt({ a: true, b: false, c: true }, { stranded: 'b' })).toEqual([])
  })
})
