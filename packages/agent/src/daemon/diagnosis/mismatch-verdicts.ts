import { keyReading } from '@hearsay/memberlist/internal'
import type { VerdictJson } from '../../contract/diagnosis-schemas.ts'
import { namesText } from '../../output/names-text.ts'
import { steps } from './advice.ts'
import type { Reachability } from './port-probe.ts'
import type { Report } from './report.ts'
import { infoOf, type Snapshot, verdict } from './snapshot.ts'

type Mismatch = Report['strangers'][number] & { readonly observer: string }

/** Returns the verdicts (diagnosed faults) about gossip keys and labels that do not match. */
export function mismatchVerdicts(snapshot: Snapshot): VerdictJson[] {
  return [...unusedKey(snapshot), ...unreadableSenders(snapshot), ...withoutOurKey(snapshot)]
}

/**
 * Returns the members that use a different gossip key or label, or lack our key. They cannot answer
 * our probes, but must not be reported as hung or as blocked by a firewall.
 */
export function unreadableMembers(snapshot: Snapshot): ReadonlySet<string> {
  const senders = mismatchesOf(snapshot).flatMap((mismatch) => membersAt(snapshot, mismatch))
  return new Set([...senders, ...probedAs(snapshot, 'lacks-key')])
}

/** The mismatches that the members report, and those that this agent's port probes have found. */
function mismatchesOf(snapshot: Snapshot): Mismatch[] {
  const probed = (['key', 'label'] as const).flatMap((kind) =>
    probedAs(snapshot, `other-${kind}`).map((name) => {
      const { host, port, sinceMs } = infoOf(snapshot, name)
      const text = `${host} answers, but with another gossip ${kind}. Give both the same ${kind}.`
      return { kind, host, ports: [port], text, sinceMs, observer: snapshot.self }
    }),
  )
  const reported = [...snapshot.reports].flatMap(([observer, { strangers }]) =>
    strangers.map((stranger) => ({ ...stranger, observer })),
  )
  return [...probed, ...reported, ...encryptingWithOtherKey(snapshot)]
}

/**
 * Returns the members whose reports say that they encrypt with a key that this agent lacks. Such a
 * member can seem healthy, because its link uses another key and other members relay its probes.
 */
function encryptingWithOtherKey(snapshot: Snapshot): Mismatch[] {
  const { reports, self } = snapshot
  const ours = reports.get(self)?.keyIds ?? []
  return [...reports].flatMap(([name, { keyIds = [] }]) => {
    if (ours.length === 0 || keyIds.length === 0 || ours.includes(keyIds[0])) return []
    const { host, port } = infoOf(snapshot, name)
    const text = `${name} encrypts with the key ${keyIds[0]}, which ${self} does not have.`
    return [{ kind: 'key', host, ports: [port], text, sinceMs: 0, observer: self }]
  })
}

function probedAs({ reach }: Snapshot, wanted: Reachability): string[] {
  return [...reach].flatMap(([name, result]) => (result === wanted ? name : [])).sort()
}

function membersAt({ members }: Snapshot, { host, ports }: Mismatch): string[] {
  return [...members].flatMap(([name, info]) =>
    info.host === host && ports.includes(info.port) ? [name] : [],
  )
}

function unreadableSenders(snapshot: Snapshot): VerdictJson[] {
  const all = mismatchesOf(snapshot)
  const own = all.filter(({ observer }) => observer === snapshot.self)
  if (snapshot.members.size === 1 && own.length > 0)
    return unusedKey(snapshot).length > 0 ? [] : [mismatchHere(snapshot, own)]
  const found = new Map<string, Mismatch[]>()
  for (const mismatch of all) {
    const key = `${mismatch.kind} ${mismatch.host}`
    found.set(key, [mismatch, ...(found.get(key) ?? [])])
  }
  return [...found.values()].map((reported) => {
    const [{ host, kind, text }] = reported
    const [readableId] = reported.flatMap(
      (each) => snapshot.reports.get(each.observer)?.keyIds ?? [],
    )
    const members = [...new Set(reported.flatMap((each) => membersAt(snapshot, each)))].sort()
    const names = members.length === 0 ? `Somebody at ${host}` : namesText(members)
    const place = snapshot.members.get(members[0] ?? '') ?? { host }
    const about = {
      code: 'wrong-key' as const,
      subject: kind,
      text: `${names} ${members.length > 1 ? 'have' : 'has'} another gossip ${kind}.`,
      why: text,
      members,
      steps: kind === 'label' ? steps.label(place) : steps.key(readableId, place),
    }
    return verdict(snapshot, about, {
      agree: new Set(reported.map((each) => each.observer)).size,
      sinceMs: Math.max(...reported.map((each) => each.sinceMs)),
    })
  })
}

/**
 * Builds the diagnosis that this agent has the wrong gossip key or label. A lone member that cannot
 * read the others' packets is probably the misconfigured one.
 */
function mismatchHere(snapshot: Snapshot, own: readonly Mismatch[]): VerdictJson {
  const { self } = snapshot
  const [{ kind, host, text }] = own
  const reading = kind === 'key' ? keyReading(snapshot.reports.get(self)?.keyIds) : ''
  const about = {
    code: 'wrong-key' as const,
    subject: kind,
    text: `This member has another gossip ${kind} than ${namesText(own.map((each) => each.host))}.`,
    why: `${text} Until then ${self} is alone.${reading}`,
    members: [self],
    steps:
      kind === 'label' ? steps.ownLabel(infoOf(snapshot, self)) : steps.key(undefined, { host }),
  }
  return verdict(snapshot, about, { sinceMs: Math.max(...own.map(({ sinceMs }) => sinceMs)) })
}

/**
 * Returns a verdict if this agent has probably missed a rotation: its saved keys override the key
 * that it was given, and the cluster does not accept them. The given key may just as well be the
 * outdated one. So there is no verdict if the agent's own side is the larger one.
 */
function unusedKey(snapshot: Snapshot): VerdictJson[] {
  const { members, reports, self, unusedKeyId, keyRefusals = 0 } = snapshot
  const { keyIds: [savedId] = [], strangers = [] } = reports.get(self) ?? {}
  const hosts = strangers.filter(({ kind }) => kind === 'key').length
  if (unusedKeyId === undefined || Math.max(keyRefusals, hosts) < members.size) return []
  const about = {
    code: 'wrong-key' as const,
    subject: 'key',
    text: `${self} does not use the gossip key that it was given.`,
    why: `It encrypts with the saved key ${savedId}, which other members do not share. Saved keys override the key ${unusedKeyId} in --key or HEARSAY_KEY.`,
    members: [self],
    steps: steps.unusedKey(unusedKeyId, savedId),
  }
  return [verdict(snapshot, about, { of: 1 })]
}

/**
 * Returns a verdict for the members that cannot read this agent, although it can read them. That
 * happens if a key is used before all members have it, or removed while some still use it.
 */
function withoutOurKey(snapshot: Snapshot): VerdictJson[] {
  const { self } = snapshot
  const members = probedAs(snapshot, 'lacks-key')
  if (members.length === 0) return []
  const [ours, ...others] = snapshot.reports.get(self)?.keyIds ?? []
  const isOne = members.length === 1
  const about = {
    code: 'wrong-key' as const,
    subject: 'missing-key',
    text: `${namesText(members)} ${isOne ? 'lacks' : 'lack'} the gossip key with which ${self} encrypts.`,
    why: `${isOne ? 'It runs' : 'They run'}, but cannot decrypt messages with the key ${ours}. A key rotation has probably skipped a step.`,
    members,
    // The members encrypt with one of our other keys. We know which only if there is no choice.
    steps: steps.missingKey(
      others.length === 1 ? others[0] : undefined,
      infoOf(snapshot, members[0]),
    ),
  }
  const sinceMs = Math.max(...members.map((name) => infoOf(snapshot, name).sinceMs))
  return [verdict(snapshot, about, { of: 1, sinceMs })]
}
