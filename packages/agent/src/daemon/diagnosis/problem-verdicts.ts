// Turns the problems that agents report about themselves into findings. A definite fault becomes a
// verdict, which makes `doctor` exit with 1. A problem that may be intended or temporary becomes a
// notice.
//
// A problem is left out if a verdict already explains it, or if it no longer applies. A notice is
// also left out if a definite fault has the same code.

import type { VerdictJson } from '../../contract/diagnosis-schemas.ts'
import { namesText } from '../../output/names-text.ts'
import { steps } from './advice.ts'
import type { Problem } from './report.ts'
import { infoOf, observationOf, type Snapshot, verdict } from './snapshot.ts'

interface ReportedProblem extends Problem {
  readonly observer: string
}

type VerdictWording = Pick<VerdictJson, 'text' | 'why' | 'steps'>

/** The maximum number of different messages that are shown for one kind of problem. */
const MAX_DETAILS = 3

/**
 * The findings for these problem codes name the affected member, not the agent that reports the
 * problem.
 */
const aboutOthers: readonly string[] = ['link-unreachable', 'tcp-blocked', 'absent-member']

/** The verdicts that say why a member cannot be reached. */
const unreachable = [
  ...['address-unreachable', 'name-conflict', 'wrong-key', 'local-failure'],
  ...['failed', 'hangs', 'cut-off', 'split', 'one-way', 'stuck', 'overloaded'],
]

/**
 * For each problem code, the diagnosed faults (verdicts) that can cause it, by their code or
 * subject. `isExplained` uses this to hide a problem whose cause is already reported. The entries
 * are evaluated in order, so list a cause before its consequences. A problem without an entry is
 * hidden only by a verdict with the same code.
 */
const causes: ReadonlyMap<string, readonly string[]> = new Map([
  ['address-unreachable', ['name-conflict']],
  ['version', []],
  ['local-failure', []],
  ['join-failed', ['wrong-key', 'name-conflict', 'version']],
  ['link-unreachable', unreachable],
  ['tcp-blocked', unreachable],
  ['links-blocked', [...unreachable, 'link-unreachable']],
  ['exchange-failed', [...unreachable, 'tcp-blocked', 'version']],
  ['cut-off', unreachable],
  [
    'store-behind',
    ['address-unreachable', 'name-conflict', 'link-unreachable', 'local-failure', 'stuck'],
  ],
  ['kv-out-of-touch', ['wrong-key']],
  ['absent-member', ['wrong-key', 'kv-out-of-touch']],
])

/** @param known the verdicts that were derived from the rest of the snapshot */
export function problemVerdicts(
  snapshot: Snapshot,
  known: readonly VerdictJson[],
): { readonly verdicts: VerdictJson[]; readonly notices: VerdictJson[] } {
  const all = [...snapshot.reports]
    .flatMap(([observer, { problems = [] }]) => problems.map((each) => ({ ...each, observer })))
    .filter((problem) => isCurrent(snapshot, problem))
  const verdicts: VerdictJson[] = []
  const notices: VerdictJson[] = []
  for (const code of new Set([...causes.keys(), ...all.map((problem) => problem.code)])) {
    const found = [...known, ...verdicts]
    const open = all.filter((each) => each.code === code && !isExplained(each, found))
    const certain = open.filter(({ isCertain }) => isCertain)
    if (certain.length > 0) verdicts.push(verdictOf(snapshot, certain))
    else if (open.length > 0) notices.push(verdictOf(snapshot, open))
  }
  return { verdicts, notices }
}

/**
 * Whether a problem still applies. For example, a blocked port no longer matters once its member is
 * suspected or has failed. And a member is no longer absent once this agent knows it.
 */
function isCurrent(
  { members, reports }: Snapshot,
  { code, member, observer }: ReportedProblem,
): boolean {
  const report = reports.get(observer)
  if (member === undefined || report === undefined) return true
  if (code === 'absent-member') return !members.has(member)
  return observationOf(report, member).state === 'alive'
}

function isExplained(
  { code, member, observer }: ReportedProblem,
  found: readonly VerdictJson[],
): boolean {
  const codes = causes.get(code) ?? [code]
  return found.some(
    (each) =>
      codes.includes((each.code === 'degraded' && each.subject) || each.code) &&
      (member === undefined || each.members.includes(member) || each.members.includes(observer)),
  )
}

/**
 * Builds one finding from problems with the same code. The command line rejects unknown
 * verdict codes, so the problem's code goes into `subject` instead.
 */
function verdictOf(snapshot: Snapshot, group: readonly ReportedProblem[]): VerdictJson {
  const [{ code }] = group
  const observers = unique(group.map(({ observer }) => observer))
  const others = unique(group.flatMap(({ member }) => member ?? []))
  const words = wordsOf(snapshot, group, observers, others)
  const members = aboutOthers.includes(code) ? others : observers
  const ages = group.flatMap(({ sinceMs }) => sinceMs ?? [])
  return verdict(
    snapshot,
    { code: 'degraded', subject: code, members, ...words },
    {
      ...(members === others ? { agree: observers.length } : { of: 1 }),
      ...(ages.length > 0 && { sinceMs: Math.max(...ages) }),
    },
  )
}

function wordsOf(
  snapshot: Snapshot,
  group: readonly ReportedProblem[],
  observers: readonly string[],
  others: readonly string[],
): VerdictWording {
  const [{ code, isUnready }] = group
  const details = unique(group.map(({ text }) => text)).slice(0, MAX_DETAILS)
  const why = details.join(' ')
  const [other = ''] = others
  const info = infoOf(snapshot, other)
  const [names, isOne] = [namesText(observers), observers.length === 1]
  switch (code) {
    case 'link-unreachable':
      return {
        text: `The link port of ${namesText(others)} cannot be reached.`,
        why: `${why} Gossip works, but keys and messages need links.`,
        steps: steps.linkPort(other, info),
      }
    case 'tcp-blocked':
      return {
        text: `${namesText(others)} ${others.length === 1 ? 'answers' : 'answer'} over UDP, but not over TCP.`,
        why: `${why} New members cannot join there.`,
        steps: steps.oneWay(other, info),
      }
    case 'absent-member':
      return {
        text: `${namesText(others)} ${others.length === 1 ? 'has' : 'have'} not come back since ${names} restarted.`,
        why: `${why} Keys that no other member has stored are missing meanwhile.`,
        steps: steps.absent(others),
      }
    case 'address-unreachable':
      return {
        text: `The other members cannot reach ${names} at the advertised address.`,
        why,
        steps: steps.advertise(),
      }
    case 'kv-copy-interrupted':
      return {
        text: `${names} may lack keys, because a member went away during the copy.`,
        why,
        steps: steps.readLog(),
      }
    case 'kv-out-of-touch':
      return {
        text: `${names} ${isOne ? 'refuses' : 'refuse'} conditional writes, because other stores have not come back.`,
        why,
        steps: steps.readLog(),
      }
    case 'local-failure':
      return { text: `${names} cannot open connections.`, why, steps: steps.localFailure() }
    case 'join-failed':
      return {
        text: `${names} ${isOne ? 'has' : 'have'} reached none of the join addresses.`,
        why,
        steps: steps.joinFailed(),
      }
    default: {
      const text = isUnready
        ? `${names} ${isOne ? 'is' : 'are'} not ready: ${code}.`
        : `${names} ${isOne ? 'has' : 'have'} logged the warning ${code}.`
      return { text, why, steps: steps.readLog() }
    }
  }
}

function unique(texts: readonly string[]): string[] {
  return [...new Set(texts)].sort()
}
