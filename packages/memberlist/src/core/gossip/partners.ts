import type { Draw, Random } from '../random.ts'

/** The activity for which partners are chosen. Probing is excluded: every member must be probed. */
export type PartnerPurpose = 'gossip' | 'push-pull'

/** The input for one choice of the members to gossip or push/pull with. */
export interface PartnerChoice<Member> {
  readonly purpose: PartnerPurpose
  readonly local: Member
  /**
   * The members to choose from. For a push/pull, these are other live members. For gossip, they can
   * also be suspected members, and members that failed so recently that they may still refute. The
   * list is never empty, and has no particular order.
   */
  readonly candidates: readonly Member[]
  /** How many candidates the default random choice would pick. */
  readonly count: number
  /** Returns an integer from 0 to `below` - 1, using the member's own random number generator. */
  readonly randomInt: (below: number) => number
}

/** Returns the chosen candidates, or undefined to use the default random choice. */
export type ChoosePartners<Member> = (
  choice: PartnerChoice<Member>,
) => readonly Member[] | undefined

/** The part of `Core` that `partnersFor` needs. */
export interface PartnerContext<Member> {
  readonly hooks: { readonly choosePartners?: ChoosePartners<Member> }
  readonly members: { forEach(visit: (slot: number) => void): void }
  readonly random: Random
  readonly self: number
  known(slot: number): Member
}

/**
 * Writes the slots of the chosen members to `into`. Returns false if the application made no
 * choice.
 */
export type AskForPartners = (count: number, into: number[]) => boolean

/**
 * Returns a function that lets the application choose partners among the members that pass `fits`.
 * The candidates are collected once, so the function can be reused until the table changes.
 */
export function partnersFor<Member>(
  core: PartnerContext<Member>,
  purpose: PartnerPurpose,
  fits: (slot: number) => boolean,
): AskForPartners {
  const { choosePartners } = core.hooks
  if (choosePartners === undefined) return makeNoChoice
  const candidates: Member[] = []
  const slots: number[] = []
  core.members.forEach((slot) => {
    if (!fits(slot)) return
    candidates.push(core.known(slot))
    slots.push(slot)
  })
  if (slots.length === 0) return makeNoChoice
  const local = core.known(core.self)
  const draw: Draw = `${purpose}-target`
  const randomInt = (below: number): number => core.random(draw, below)
  return (count, into) => {
    const chosen = choosePartners({ purpose, local, candidates, count, randomInt })
    if (chosen === undefined) return false
    into.length = 0
    for (const member of new Set(chosen)) {
      const index = candidates.indexOf(member)
      if (index >= 0) into.push(slots[index])
    }
    return true
  }
}

function makeNoChoice(): boolean {
  return false
}
