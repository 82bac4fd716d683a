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

describe('who is to be known to all in the end', () => {
  it('is everybody that runs, also who has found nobody yet', () => {
    const members = [member('a', 2, []), member('b', 2, ['a']), member('c', 1, ['a'])]
    expect(hostsOf(...members)).toEqual(['a', 'b', 'c'])
  })

  it('is not who never met anybody, and has only the address of one that is gone', () => {
    const members = [member('a', 2, [], false), member('b', 2, ['a']), member('c', 1, ['a'])]
    expect(hostsOf(...members, member('d', 2, ['a']))).toEqual(['b', 'd'])
  })
})
