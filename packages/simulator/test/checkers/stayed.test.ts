import { describe, expect, it } from 'vitest'
import { type Checked, stayed } from '../../src/checkers/checker.ts'

/** As much of a member as counts here. */
function member(host: string, knows: number, joins: readonly string[], isLive = true) {
  const running = { size: knows }
  return { host, isLive, hasLeft: false, running, joined: joins }
}

function hostsOf(...members: readonly ReturnType<typeof member>[]): string[] {
  return stayed({ members } as unknown as Checked).map(({ host }) => host)
}

describe('the members that every other member must know at the end of a simulation', () => {
  it('include every running member, even one that has not found a peer yet', () => {
    const members = [member('a', 2, []), member('b', 2, ['a']), member('c', 1, ['a'])]
    expect(hostsOf(...members)).toEqual(['a', 'b', 'c'])
  })

  it('exclude a member that never met a peer, and whose only seed is gone', () => {
    const members = [member('a', 2, [], false), member('b', 2, ['a']), member('c', 1, ['a'])]
    expect(hostsOf(...members, member('d', 2, ['a']))).toEqual(['b', 'd'])
  })
})
