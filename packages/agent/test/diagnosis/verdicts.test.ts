import { describe, expect, test } from 'vitest'
import { noVerdictLine } from '../../src/cli/views/verdict-lines.ts'
import type { Reachability } from '../../src/daemon/diagnosis/port-probe.ts'
import type { Report } from '../../src/daemon/diagnosis/report.ts'
import type { MemberInfo, Snapshot } from '../../src/daemon/diagnosis/snapshot.ts'
import { verdictsOf } from '../../src/daemon/diagnosis/verdicts.ts'

const now = Date.UTC(2026, 0, 2, 6, 27, 40)
const minute = 60_000

interface Given {
  /**
   * For each observer, the members that it considers failed and for how long. The first observer is
   * the asking agent.
   */
  readonly failed: Readonly<Record<string, Readonly<Record<string, number>>>>
  /** The members that send no report. */
  readonly silent?: readonly string[]
  readonly reach?: Readonly<Record<string, Reachability>>
  readonly says?: Readonly<Record<string, Partial<Report>>>
  readonly ahead?: Readonly<Record<string, number>>
  readonly infos?: Readonly<Record<string, Partial<MemberInfo>>>
}

const nothing: Report = {
  ...{ now, sees: [], roundTrips: [], lost: [] },
  ...{ flapping: [], tcpOnly: [], namesakes: [], strangers: [] },
}

function snapshotOf({ failed, silent = [], reach = {}, says = {}, ahead = {}, infos = {} }: Given) {
  const observers = Object.keys(failed)
  const names = [...observers, ...silent]
  const reports = observers.map((observer): [string, Report] => {
    const sees = Object.entries(failed[observer] ?? {}).map(([name, sinceMs]) => {
      return { name, sinceMs, state: 'failed' as const }
    })
    return [observer, { ...nothing, knows: names, sees, ...says[observer] }]
  })
  const snapshot: Snapshot = {
    now,
    self: observers[0] ?? '',
    members: new Map(
      names.map((name, index) => {
        const place = { host: `10.0.0.${index + 1}`, port: 7_946 }
        const info = { ...place, sinceMs: 60 * minute, hasLinks: false, isStuck: false }
        return [name, { ...info, ...infos[name] }]
      }),
    ),
    reports: new Map(reports),
    reach: new Map(Object.entries(reach)),
    clocks: new Map(observers.map((name) => [name, { aheadMs: ahead[name] ?? 0, errorMs: 10 }])),
  }
  return snapshot
}

const verdicts = (given: Given) => verdictsOf(snapshotOf(given))
const short = (given: Given) => verdicts(given).map(({ code, members }) => [code, ...members])

describe('When members consider a peer failed, the diagnosis', () => {
  const lost = { a: { d: 3 * minute }, b: { d: 3 * minute - 400 }, c: { d: 3 * minute } }

  test.each([
    ['refused', 'failed', 'd crashed.'],
    ['open', 'hangs', 'd hangs.'],
    ['silent', 'cut-off', 'd is cut off from the other 3.'],
  ] as const)(
    'maps the state "%s" of the peer\'s port to the verdict "%s"',
    (reachability, code, text) => {
      const given = { failed: lost, silent: ['d'], reach: { d: reachability } }
      expect(verdicts(given)).toMatchObject([
        { code, text, members: ['d'], agree: 3, of: 3, since: '2026-01-02T06:24:40.000Z' },
      ])
    },
  )

  test.each([
    ['hand', 'ssh 10.0.0.4 kill -CONT 71', undefined],
    ['systemd', 'ssh 10.0.0.4 kill -CONT 71', 'ssh 10.0.0.4 systemctl restart it'],
    ['container', 'docker kill --signal CONT it', 'docker restart it'],
    ['kubernetes', undefined, 'kubectl delete pod it'],
  ] as const)(
    'suggests commands that suit the way the peer was started (%s)',
    (by, resume, restart) => {
      const infos = { d: { launch: { by, name: 'it', pid: 71 } } }
      const given = { failed: lost, silent: ['d'], reach: { d: 'open' }, infos } as const
      const [{ steps } = { steps: [] }] = verdicts(given)
      expect(steps.map(({ command }) => command)).toEqual([expect.any(String), resume, restart])
    },
  )

  test('gives advice without commands if the peer never reported how it was started', () => {
    const [only] = verdicts({ failed: lost, silent: ['d'], reach: { d: 'open' } })
    expect(only?.steps.map(({ command }) => command)).toEqual([undefined, undefined, undefined])
  })

  test('reports nothing if the failure is recent and only one of three members has declared it', () => {
    const failed = { a: { d: 5_000 }, b: {}, c: {} }
    expect(short({ failed, silent: ['d'], reach: { d: 'silent' } })).toEqual([])
  })

  test('counts only the reports of members that know the peer', () => {
    const knows = ['a', 'b', 'c']
    const says = { b: { knows }, c: { knows } }
    const failed = { a: { d: minute }, b: {}, c: {} }
    const given = { failed, silent: ['d'], reach: { d: 'refused' } } as const
    expect(short(given)).toEqual([])
    expect(short({ ...given, says })).toEqual([['failed', 'd']])
  })

  test('reports nothing if any member saw the peer leave gracefully', () => {
    const left = { name: 'd', sinceMs: minute, state: 'left' as const }
    const given = { failed: lost, silent: ['d'], says: { c: { sees: [left] } } }
    expect(short(given)).toEqual([])
  })
})

describe('A suspected member', () => {
  test('is not yet reported as a problem', () => {
    const sees = [{ name: 'c', sinceMs: 2_000, state: 'suspect' as const, by: ['a'] }]
    expect(short({ failed: { a: {}, b: {} }, silent: ['c'], says: { a: { sees } } })).toEqual([])
  })
})

describe('An agent that suspects several members at once', () => {
  const doubt = (name: string) => ({ name, sinceMs: 3_000, state: 'suspect' as const })
  const says = { a: { sees: [doubt('b'), doubt('c')] } }
  const infos = { b: { hasLinks: true }, c: { hasLinks: true }, d: { hasLinks: true } }
  const given = { failed: { a: {} }, silent: ['b', 'c', 'd'], says, infos }

  test('concludes that it is cut off if neither their hosts nor any other member answers', () => {
    const reach = { b: 'silent', c: 'silent' } as const
    expect(short({ ...given, reach })).toEqual([['cut-off', 'a']])
  })

  test('reports no problem with those members as long as their ports are open', () => {
    expect(short({ ...given, reach: { b: 'open', c: 'open' } })).toEqual([])
    expect(short({ ...given, reach: { b: 'answers', c: 'answers' } })).toEqual([])
  })
})

describe('An agent that considers all other members failed', () => {
  const all = { b: minute, c: minute + 9_000, d: minute + 20_000 }

  test('reports that it is probably the one that is cut off', () => {
    const [first, ...others] = verdicts({ failed: { a: all }, silent: ['b', 'c', 'd'] })
    expect(others).toEqual([])
    expect(first).toMatchObject({
      code: 'cut-off',
      text: 'You are probably the one that is cut off.',
      members: ['a'],
    })
  })

  test('concludes that they have crashed, and not that it is cut off, if their hosts refuse connections', () => {
    const reach = { b: 'refused', c: 'refused', d: 'refused' } as const
    expect(short({ failed: { a: all }, silent: ['b', 'c', 'd'], reach })).toEqual([
      ['failed', 'b', 'c', 'd'],
    ])
  })

  test('reports each member separately if they failed at different times', () => {
    const one = { b: minute, c: 100 * minute }
    const codes = short({ failed: { a: one }, silent: ['b', 'c'] })
    expect(codes).toEqual([
      ['cut-off', 'b'],
      ['cut-off', 'c'],
    ])
  })

  test('says that either side may be cut off if there is only one other member', () => {
    const [only] = verdicts({ failed: { a: { b: minute } }, silent: ['b'] })
    expect(only).toMatchObject({ code: 'cut-off', members: ['b'], text: 'b is out of reach.' })
    expect(only?.why).toContain('it may be a')
  })
})

describe('The verdict "split"', () => {
  test('is given when several members stop answering at the same time', () => {
    const failed = { a: { c: minute, d: minute }, b: { c: minute, d: minute + 5_000 } }
    expect(verdicts({ failed, silent: ['c', 'd'] })).toMatchObject([
      { code: 'split', members: ['c', 'd'], text: 'c and d are cut off from the other 2.' },
    ])
  })

  test('describes a large group of unreachable members by a tag that they share and that no other member has', () => {
    const names = ['w', 'x', 'y', 'z']
    const lost = Object.fromEntries(names.map((name) => [name, minute]))
    const tags = ['role=db', 'zone=c']
    const infos = {
      ...Object.fromEntries(names.map((name) => [name, { tags }])),
      a: { tags: ['role=db', 'zone=a'] },
    }
    const [only] = verdicts({ failed: { a: lost }, silent: names.concat('g'), infos })
    expect(only?.text).toBe('All 4 members with zone=c are cut off from the other 2.')
  })

  test('points out when the local agent is on the smaller side of the partition', () => {
    const lost = { c: minute, d: minute, e: minute }
    const [only] = verdicts({ failed: { a: lost, b: lost }, silent: ['c', 'd', 'e'] })
    expect(only?.why).toContain('This side is the smaller one, with 2 of 5')
  })

  test('is also given by an agent that can still reach both sides of the partition', () => {
    const failed = { a: {}, b: { c: minute }, c: { b: minute } }
    expect(short({ failed })).toEqual([['split', 'b', 'c']])
  })
})

describe('The verdict "one-way"', () => {
  test('is given when a single member has considered a peer failed for a minute while the other members have not, unless that peer has just rejoined', () => {
    expect(short({ failed: { a: {}, b: { c: 5_000 }, c: {} } })).toEqual([])
    const infos = { c: { sinceMs: 2_000 } }
    expect(short({ failed: { a: {}, b: { c: minute }, c: {} }, infos })).toEqual([])
    expect(short({ failed: { a: {}, b: { c: minute }, c: {} } })).toEqual([['one-way', 'b', 'c']])
  })
})

describe('Based on the reports of the members, the diagnosis', () => {
  const failed = { a: {}, b: {}, c: {} }

  test('gives the verdict "name-conflict" if another process uses a member\'s name', () => {
    const says = { a: { nameTakenBy: '10.0.0.9:7946' } }
    expect(short({ failed, says })).toEqual([['name-conflict', 'a']])
  })

  test('gives a single verdict for a duplicate name, even if several members report it', () => {
    const namesakes = [{ name: 'a', at: '10.0.0.9:7946', sinceMs: minute }]
    const says = { a: { nameTakenBy: '10.0.0.9:7946' }, b: { namesakes }, c: { namesakes } }
    expect(verdicts({ failed, says })).toMatchObject([
      { code: 'name-conflict', members: ['a'], text: 'Two processes are called a.', agree: 3 },
    ])
  })

  test('gives the verdict "store" if a disk refuses writes or a store is full', () => {
    const says = {
      a: { store: { isFull: false, text: 'The disk is full.' } },
      b: { store: { isFull: true, text: 'Full.' } },
    }
    expect(verdicts({ failed, says })).toMatchObject([
      { code: 'store', members: ['a'], why: 'The disk is full.' },
      { code: 'store', members: ['b'], steps: [{ command: 'hearsay kv list' }, {}] },
    ])
  })

  test('gives the verdict "data-gone" if a data directory was deleted', () => {
    const says = { b: { isDataGone: true } }
    expect(short({ failed, says })).toEqual([['data-gone', 'b']])
  })

  test('gives the verdict "clock" to the one member whose clock differs from the majority', () => {
    const [only] = verdicts({ failed, ahead: { b: 3_600_000, c: 200 } })
    expect(only).toMatchObject({ code: 'clock', members: ['b'] })
    expect(only?.text).toBe('The clock of b is 1 h ahead.')
    expect(verdicts({ failed, ahead: { b: -3_600_000, c: -3_600_000 } })).toMatchObject([
      { text: 'The clock of a is 1 h ahead.' },
    ])
    expect(short({ failed, ahead: { b: 4_000 } })).toEqual([])
  })

  test('gives the verdict "stuck" if a member\'s main thread does not answer', () => {
    expect(short({ failed, infos: { b: { isStuck: true } } })).toEqual([['stuck', 'b']])
  })

  test('gives the verdict "overloaded" to a member that lacks CPU time, and does not report the symptoms separately', () => {
    const flapping = [{ name: 'c', times: 6, sinceMs: 9 * minute }]
    const late = { overloadMs: 240, flapping }
    const given = { failed: { a: { d: minute }, b: { c: minute, d: minute }, c: { d: minute } } }
    const reach = { d: 'refused' as const }
    const codes = (says: Given['says']) =>
      short({ ...given, silent: ['d'], reach, ...(says && { says }) })
    expect(codes({ b: late })).toEqual([
      ['failed', 'd'],
      ['overloaded', 'b'],
    ])
    // An overloaded agent's verdicts on other members may be wrong, so its overload comes first.
    expect(codes({ a: late })).toEqual([
      ['overloaded', 'a'],
      ['failed', 'd'],
      ['one-way', 'b', 'c'],
    ])
  })

  test('gives the verdict "udp-blocked" to the members that answer only over TCP', () => {
    const says = {
      a: { tcpOnly: [{ name: 'b', sinceMs: 2 * minute }] },
      c: { tcpOnly: [{ name: 'b', sinceMs: minute }] },
    }
    const [only] = verdicts({ failed, says })
    expect(only).toMatchObject({ code: 'udp-blocked', members: ['b'], agree: 2 })
    expect(only?.text).toBe('b answers over TCP, but not over UDP.')
    const found = { b: { tcpOnly: ['a', 'c'].map((name) => ({ name, sinceMs: minute })) } }
    expect(short({ failed, says: { ...says, ...found } })).toEqual([['udp-blocked', 'b']])
    expect(short({ failed, says: found })).toEqual([['udp-blocked', 'a', 'c']])
  })

  test('gives the verdict "flaps" to a member that fails repeatedly, and names the observer if only one member saw the failures', () => {
    const flapping = [{ name: 'c', times: 6, sinceMs: 9 * minute }]
    const [only] = verdicts({ failed, says: { a: { flapping } } })
    expect(only).toMatchObject({ code: 'flaps', members: ['c'] })
    expect(only?.why).toContain('by a alone')
  })
})

describe('When a process sends packets with a different gossip key, the diagnosis', () => {
  const place = { host: '10.0.0.3', ports: [7_946] }
  const mismatch = { kind: 'key' as const, ...place, text: 'x', sinceMs: 1 }

  test('reports the process once even if several members notice it, and does not claim that it hangs', () => {
    const says = { a: { strangers: [mismatch] }, b: { strangers: [mismatch] } }
    const sees = [{ name: 'c', sinceMs: minute, state: 'failed' as const }]
    const given = {
      failed: { a: {}, b: {} },
      silent: ['c'],
      reach: { c: 'open' as const },
      says: { a: { ...says.a, sees }, b: { ...says.b, sees } },
    }
    expect(verdicts(given)).toMatchObject([{ code: 'wrong-key', members: ['c'], agree: 2 }])
  })

  test('concludes that the local key is the wrong one if the local agent has no peers', () => {
    const strangers = [
      { ...mismatch, host: '10.0.0.7' },
      { ...mismatch, host: '10.0.0.8' },
    ]
    const text = 'This member has another gossip key than 10.0.0.7 and 10.0.0.8.'
    expect(verdicts({ failed: { a: {} }, says: { a: { strangers } } })).toMatchObject([
      { code: 'wrong-key', members: ['a'], text },
    ])
  })

  test.each([
    ['key', '`keys use` and `keys remove`', undefined],
    ['label', 'with the label', 'kubectl delete pod it'],
  ])(
    'explains how to correct a mismatched %s so that the change takes effect',
    (kind, advice, restart) => {
      const says = { a: { strangers: [{ ...mismatch, kind }] } }
      const infos = { c: { launch: { by: 'kubernetes', name: 'it', pid: 1 } } }
      const [{ steps }] = verdicts({ failed: { a: {}, b: {} }, silent: ['c'], says, infos })
      expect(steps.map(({ text }) => text).join()).toContain(advice)
      expect(steps.at(-1).command).toBe(restart)
    },
  )

  test.each([
    ['lacks-key', 'missing-key', 'c lacks the gossip key with which a encrypts.'],
    ['other-key', 'key', 'c has another gossip key.'],
    ['other-label', 'label', 'c has another gossip label.'],
  ])('reports no hang if the probe of its port finds %s', (result, subject, text) => {
    const given = { failed: { a: { c: minute } }, silent: ['c'], reach: { c: result } }
    expect(verdicts(given)).toMatchObject([{ code: 'wrong-key', subject, members: ['c'], text }])
  })

  test('speaks of several members in the plural, and of one in the singular', () => {
    const infos = { b: { host: '10.0.0.3', port: 7_947 } }
    const about = (reach) => verdicts({ failed: { a: {} }, silent: ['b', 'c'], reach, infos })[0]
    expect(about({ b: 'other-key', c: 'other-key' }).text).toBe('b and c have another gossip key.')
    expect(about({ b: 'lacks-key', c: 'lacks-key' }).why).toMatch(/^They run,/)
    expect(about({ c: 'lacks-key' }).why).toMatch(/^It runs,/)
  })

  test('does not blame a member at another port of the same host', () => {
    const infos = { b: { host: '10.0.0.3', port: 7_947 } }
    const says = { a: { strangers: [mismatch] } }
    const given = { failed: { a: {}, b: {} }, silent: ['c'], says, infos }
    expect(short(given)).toEqual([['wrong-key', 'c']])
  })

  test('does not blame a lone agent that has received no such packet', () => {
    expect(verdicts({ failed: { a: {} } })).toEqual([])
  })

  test('counts this agent once if it has both received its packets and probed its port', () => {
    const says = { a: { strangers: [mismatch] } }
    const given = { failed: { a: {}, b: {} }, silent: ['c'], reach: { c: 'other-key' }, says }
    expect(verdicts(given)).toMatchObject([{ members: ['c'], agree: 1 }])
  })

  const infos = { c: { http: '127.0.0.1:4001', launch: { by: 'container', name: 'it', pid: 1 } } }
  const commands = (given) => verdicts(given)[0].steps.map(({ command }) => command)

  test('suggests that it encrypts with the key of the member that cannot read it', () => {
    const says = { a: { keyIds: ['a1'] }, b: { keyIds: ['b1', 'b2'], strangers: [mismatch] } }
    expect(commands({ failed: { a: {}, b: {} }, silent: ['c'], says, infos })).toContain(
      'docker exec it hearsay keys use b1 --http 127.0.0.1:4001',
    )
  })

  test('reports a member that answers over its link, but encrypts with a key that this agent lacks', () => {
    const says = { a: { keyIds: ['new'] }, b: { keyIds: ['new'] }, c: { keyIds: ['old', 'new'] } }
    const given = { failed: { a: {}, b: {}, c: {} }, says, infos }
    expect(verdicts(given)).toMatchObject([{ code: 'wrong-key', members: ['c'] }])
    expect(commands(given)).toContain('docker exec it hearsay keys use new --http 127.0.0.1:4001')
  })

  test.each([
    ['the first round', ['old'], ['old', 'new']],
    ['the second round', ['old', 'new'], ['new', 'old']],
    ['the third round', ['new'], ['new', 'old']],
    ['a rotation with a member that reports no key ids', ['new'], undefined],
    ['the change from no key to a key', undefined, ['new']],
  ])('reports nothing about the keys during %s', (_, ofA, ofB) => {
    const says = { a: { keyIds: ofA }, b: { keyIds: ofB } }
    expect(verdicts({ failed: { a: {}, b: {} }, says })).toEqual([])
  })

  test.each([
    [['ours', 'theirs'], 'hearsay keys use theirs'],
    [['ours', 'one', 'another'], 'hearsay keys list'],
  ])('suggests adding the missing key there, or with the keys %j `%s`', (keyIds, command) => {
    const given = { failed: { a: {} }, silent: ['c'], reach: { c: 'lacks-key' }, infos }
    expect(commands({ ...given, says: { a: { keyIds } } })).toEqual([
      'docker exec -i it hearsay keys add - --http 127.0.0.1:4001 < KEY_FILE',
      command,
    ])
  })

  test.each(['key', 'label'])(
    'reports no firewall or flapping that another %s explains',
    (kind) => {
      const flapping = [{ name: 'c', times: 5, sinceMs: minute }]
      const says = { a: { strangers: [{ ...mismatch, kind }], flapping } }
      const failed = { a: { c: minute }, b: { c: minute }, c: { b: minute } }
      expect(short({ failed, says })).toEqual([['wrong-key', 'c']])
    },
  )

  test('reports no flapping of a member that lacks our key', () => {
    const says = { a: { flapping: [{ name: 'c', times: 5, sinceMs: minute }] } }
    const given = { failed: { a: { c: minute } }, silent: ['c'], reach: { c: 'lacks-key' }, says }
    expect(short(given)).toEqual([['wrong-key', 'c']])
  })

  test('still reports a firewall between two other members', () => {
    const given = {
      failed: { a: { b: minute }, b: {}, c: {} },
      says: { a: { strangers: [mismatch] } },
    }
    expect(short(given)).toEqual([
      ['one-way', 'a', 'b'],
      ['wrong-key', 'c'],
    ])
  })

  test.each([
    ['is alone and cannot read a sender', { a: {} }, [mismatch], 0, true],
    ['is alone and was refused by a member', { a: {} }, [], 1, true],
    ['has one peer and was refused by two members', { a: {}, b: {} }, [], 2, true],
    ['has one peer and was refused by one member', { a: {}, b: {} }, [mismatch], 1, false],
    ['is alone and meets another label', { a: {} }, [{ ...mismatch, kind: 'label' }], 0, false],
    ['is alone and has met nobody', { a: {} }, [], 0, false],
  ])(
    'decides whether to suggest the unused given key if this agent %s',
    (_, failed, strangers, keyRefusals, isSuggested) => {
      const snapshot = snapshotOf({ failed, says: { a: { strangers, keyIds: ['old'] } } })
      const [first] = verdictsOf({ ...snapshot, unusedKeyId: 'new', keyRefusals })
      expect(first?.steps[0].command === 'hearsay keys use new').toBe(isSuggested)
    },
  )

  test('tells a lone agent with another label to restart itself', () => {
    const says = { a: { strangers: [{ ...mismatch, kind: 'label' }] } }
    const [{ steps }] = verdicts({ failed: { a: {} }, says })
    expect(steps[0].text).toMatch(/^Restart this agent with the label/)
  })

  test('identifies the process by its host address if it is not a member', () => {
    const says = { a: { strangers: [{ ...mismatch, host: '10.9.9.9' }] } }
    expect(verdicts({ failed: { a: {}, b: {} }, says })).toMatchObject([
      { code: 'wrong-key', members: [], text: 'Somebody at 10.9.9.9 has another gossip key.' },
    ])
  })
})

test("An agent with an expired certificate reports the expiry and a peer's crash, but does not diagnose an unreachable peer as hanging", () => {
  const lost = { failed: { a: { b: minute, c: minute } }, silent: ['b', 'c'] }
  const says = { a: { isCertificateExpired: true } }
  expect(short({ ...lost, reach: { b: 'open', c: 'refused' }, says })).toEqual([
    ['wrong-key', 'a'],
    ['failed', 'c'],
  ])
})

test('A member that presents an expired certificate does not count as hanging', () => {
  const given = { failed: { a: { b: minute } }, silent: ['b'], reach: { b: 'expired' } }
  expect(short(given)).toEqual([['wrong-key', 'b']])
})

test('The diagnosis reports no problem if all members can reach each other', () => {
  expect(verdicts({ failed: { a: {}, b: {}, c: {} }, silent: ['a-go-program'] })).toEqual([])
})

test('The summary lists a member as suspected when its failure is recent and only one member has reported it', () => {
  const sees = { a: { b: { state: 'failed' as const, sinceMs: 10 } }, c: {} }
  const view = { members: ['a', 'b', 'c'], sees, roundTrips: {}, http: {}, verdicts: [] }
  expect(noVerdictLine(view)).toMatch(/^Suspected: b\./)
})

test('The diagnosis names the application processes that are degraded or still joining, and gives their reasons', () => {
  const is = (status: string) => ({ health: { status, reasons: [{ message: 'Open the port.' }] } })
  const says = { a: is('leaving'), b: is('joining'), c: is('degraded') }
  expect(verdicts({ failed: { a: {}, b: {}, c: {} }, says })).toMatchObject([
    { code: 'degraded', members: ['c'], steps: [{ text: 'c: Open the port.' }] },
    { code: 'joining', members: ['b'] },
  ])
})

test.each([
  [{ x: minute }, 'hearsay forget x'],
  [{ x: minute, y: minute }, 'hearsay forget x y'],
])('the verdict on members whose machines are silent ends with a command: %j', (gone, command) => {
  const [{ steps }] = verdicts({ failed: { a: gone, b: gone, c: gone }, silent: Object.keys(gone) })
  expect(steps.at(-1)).toEqual({ text: expect.stringContaining('ended for good'), command })
})
