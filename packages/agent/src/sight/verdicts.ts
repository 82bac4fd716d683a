import { namesText, steps } from './advice.ts'
import { applicationHealth } from './application-health.ts'
import { disagreements } from './disagreements.ts'
import { type LostOne, lostMembers, together } from './lost-members.ts'
import { overload, overloadedMembers } from './overload.ts'
import { type Figure, figureOf, type Picture, verdict } from './picture.ts'
import type { VerdictJson } from './schemas.ts'
import { flapping, selfReports, unreadableMembers } from './self-reports.ts'

/** What is wrong, the worst first. A member in doubt is not: most doubts are answered. */
export function verdictsOf(picture: Picture): VerdictJson[] {
  const unreadable = unreadableMembers(picture)
  const lost = lostMembers(picture).filter(({ name }) => !unreadable.has(name))
  const unreachable = together(lost.filter(({ reach }) => reach === 'silent'))
  const [latest = []] = unreachable
  const present = [...picture.members].filter(
    ([name, { isAsked }]) =>
      name !== picture.self &&
      (picture.said.has(name) || !(isAsked || lost.some((one) => one.name === name))),
  )
  // Two at least: with one other member nobody can tell who of the two is cut off.
  const isAlone = present.length === 0 && latest.length > 1
  const apart = isAlone ? unreachable.slice(1) : unreachable
  const overloaded = overloadedMembers(picture)
  // Late answers explain these.
  const isExplained = ({ members }: VerdictJson) => members.some((name) => overloaded.has(name))
  // If it is this agent, its own word about the others counts for less.
  const isFirst = overloaded.has(picture.self)
  return [
    ...(isFirst ? overload(picture) : []),
    ...(isAlone ? [alone(picture, latest)] : []),
    ...apart.map((group) => cutOff(picture, group, present.length + 1)),
    ...together(lost.filter(({ reach }) => reach === 'open')).map((group) => hangs(picture, group)),
    ...together(lost.filter(({ reach }) => reach === 'refused')).map((group) =>
      ended(picture, group),
    ),
    ...(isFirst ? [] : overload(picture)),
    ...disagreements(picture).filter((each) => !isExplained(each)),
    ...selfReports(picture),
    ...applicationHealth(picture),
    ...flapping(picture).filter((each) => !isExplained(each)),
  ]
}

type Words = Pick<VerdictJson, 'code' | 'text' | 'why' | 'steps'>

function about(picture: Picture, group: readonly LostOne[], words: Words): VerdictJson {
  const members = group.map(({ name }) => name).sort()
  return verdict(
    picture,
    { ...words, members },
    {
      agree: Math.min(...group.map(({ agree }) => agree)),
      of: Math.max(...group.map(({ of }) => of)),
      sinceMs: sinceMsOf(group),
    },
  )
}

function sinceMsOf(group: readonly LostOne[]): number {
  return Math.max(...group.map(({ sinceMs }) => sinceMs))
}

function alone(picture: Picture, group: readonly LostOne[]): VerdictJson {
  const { self } = picture
  const words = {
    code: 'cut-off' as const,
    text: 'You are probably the one that is cut off.',
    why:
      `${self} hears none of the others, and it is more likely that one member lost its network than ` +
      'that all the others did. What you see here about them is old. What you write here stays here.',
    members: [self],
    steps: steps.alone(...firstOf(picture, group)),
  }
  return verdict(picture, words, { of: 1, sinceMs: sinceMsOf(group) })
}

function cutOff(picture: Picture, group: readonly LostOne[], here: number): VerdictJson {
  const names = groupText(
    picture,
    group.map(({ name }) => name),
  )
  if (group.length > 1) {
    const isSmaller = here < group.length
    return about(picture, group, {
      code: 'split',
      text: `${names} are cut off from the other ${here}.`,
      why:
        'They went silent together, so it is probably the network between them, not the machines. ' +
        (isSmaller
          ? `This side is the smaller one, with ${here} of ${here + group.length}. `
          : '') +
        'Writes made on one side stay there until the network is back.',
      steps: steps.split(...firstOf(picture, group)),
    })
  }
  return about(picture, group, {
    code: 'cut-off',
    text: here > 1 ? `${names} is cut off from the other ${here}.` : `${names} is out of reach.`,
    why:
      'Not even its machine answers: the network is cut, or the machine is off. ' +
      (here > 1
        ? 'Writes made there stay there until it is back.'
        : `With two members nobody can tell which of them is cut off: it may be ${picture.self}.`),
    steps: steps.cutOff(...firstOf(picture, group)),
  })
}

function hangs(picture: Picture, group: readonly LostOne[]): VerdictJson {
  const isOne = group.length === 1
  return about(picture, group, {
    code: 'hangs',
    text: `${namesText(group.map(({ name }) => name))} ${isOne ? 'hangs' : 'hang'}.`,
    why: isOne
      ? 'Its port is open, but the process does not answer. The others go on without it.'
      : 'Their ports are open, but the processes do not answer. The others go on without them.',
    steps: steps.hangs(...firstOf(picture, group)),
  })
}

function ended(picture: Picture, group: readonly LostOne[]): VerdictJson {
  const isOne = group.length === 1
  return about(picture, group, {
    code: 'failed',
    text: `${namesText(group.map(({ name }) => name))} crashed.`,
    why: isOne
      ? 'Its machine answers, but nothing listens on the gossip port: the process ended without leaving.'
      : `Their machines answer, but nothing listens on the gossip ports: ${group.length} processes ended without leaving.`,
    steps: steps.failed(...firstOf(picture, group)),
  })
}

/** Many, by what they have in common and nobody else has: members of one zone, for instance. */
function groupText({ members }: Picture, names: readonly string[]): string {
  const having = (tag: string) => [...members].filter(([, { tags }]) => tags?.includes(tag))
  const common = members.get(names[0] ?? '')?.tags?.find((tag) => {
    const all = having(tag)
    return all.length === names.length && all.every(([name]) => names.includes(name))
  })
  return names.length > 3 && common !== undefined
    ? `All ${names.length} members with ${common}`
    : namesText(names)
}

function firstOf(picture: Picture, group: readonly LostOne[]): [string, Figure] {
  const name = group[0]?.name ?? ''
  return [name, figureOf(picture, name)]
}
