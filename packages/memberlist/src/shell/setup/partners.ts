import { calls } from '../../calls.generated.ts'
import { badSetting } from '../../config.ts'
import {
  type ChoosePartners,
  drawFromZones,
  groupByZone,
  type KnownMember,
  type NodeRecord,
  type Zones,
} from '../../core/index.ts'
import { isPromise } from '../../kinds.ts'
import type { Member } from '../member.ts'
import type { Parts } from './parts.ts'

/**
 * A `choosePartners` delegate that keeps most gossip and push/pulls inside each availability zone.
 *
 * ```ts
 * const choosePartners = preferOwnZone(({ meta }) => meta.toString())
 * await Memberlist.create({ secretKey, meta: 'eu-west-1a', delegate: { choosePartners } })
 * ```
 *
 * @param zoneOf the zone of a member; undefined or empty if it is not known. It is called once
 * for each `Member` object, and the result is cached.
 * @throws MemberlistError ERR_CONFIG
 */
export function preferOwnZone(
  zoneOf: (member: Member) => string | undefined,
): ChoosePartners<Member> {
  calls.check('preferOwnZone', arguments)
  const zones = new WeakMap<Member, string>()
  const remembered = (member: Member): string | undefined => {
    let zone = zones.get(member)
    if (zone === undefined) {
      const given: unknown = zoneOf(member) ?? ''
      if (typeof given !== 'string')
        throw badSetting(`The zone of ${member.name}`, given, 'a string')
      zone = given
      zones.set(member, zone)
    }
    return zone === '' ? undefined : zone
  }
  // Comparing the candidates with the previous ones is far cheaper than looking up all their zones.
  let last: { own: string; candidates: readonly Member[]; groups: Zones<Member> } | undefined
  return (choice) => {
    const { local, candidates } = choice
    const own = remembered(local)
    if (own === undefined) return undefined
    if (last?.own !== own || !areSame(last.candidates, candidates)) {
      const groups = groupByZone(own, candidates, remembered, ({ state }) => state === 'alive')
      last = { own, candidates: candidates.slice(), groups }
    }
    return drawFromZones(last.groups, choice)
  }
}

function areSame(one: readonly Member[], other: readonly Member[]): boolean {
  if (one.length !== other.length) return false
  for (let index = 0; index < one.length; index++) if (one[index] !== other[index]) return false
  return true
}

/**
 * Adapts the delegate's `choosePartners` hook to the engine. If the hook fails, the partners are
 * chosen at random.
 */
export function partnerHook(parts: Parts): ChoosePartners<KnownMember> {
  // Cache the snapshots. Creating one per member in every round would cost more than the gossip.
  const cache = new WeakMap<NodeRecord, { readonly of: KnownMember; readonly member: Member }>()
  const snapshot = (known: KnownMember): Member => {
    const cached = cache.get(known.record)
    if (cached !== undefined && isUnchanged(cached.of, known)) return cached.member
    const member = parts.snapshots.of(known)
    cache.set(known.record, { of: known, member })
    return member
  }
  // Cache whole lists too, because `Memberlist.flush` chooses partners many times from the same
  // candidates.
  const lists = new WeakMap<readonly KnownMember[], readonly Member[]>()
  const ask: ChoosePartners<KnownMember> = (choice) => {
    const candidates = lists.getOrInsertComputed(choice.candidates, (all) => all.map(snapshot))
    const chosen: unknown = parts.delegate.choosePartners?.({
      ...choice,
      local: snapshot(choice.local),
      candidates: candidates.slice(),
    })
    if (chosen === undefined) return undefined
    if (!Array.isArray(chosen)) {
      // An unhandled rejection would end the process.
      if (isPromise(chosen)) chosen.catch(() => undefined)
      throw new TypeError('it must return an array of members at once, or undefined')
    }
    return (chosen as readonly Member[]).flatMap((member) => {
      const same = candidates.indexOf(member)
      const index = same >= 0 ? same : candidates.findIndex(({ name }) => name === member.name)
      return index < 0 ? [] : choice.candidates[index]
    })
  }
  return (choice) => parts.warnings.guarded('choosePartners', () => ask(choice), undefined)
}

function isUnchanged(before: KnownMember, now: KnownMember): boolean {
  return (
    before.state === now.state &&
    before.incarnation === now.incarnation &&
    before.roundTripMs === now.roundTripMs &&
    now.suspicion === undefined
  )
}
