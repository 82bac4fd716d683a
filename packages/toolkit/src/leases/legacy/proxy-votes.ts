import { every, within } from '../../common/timing.ts'
import type { Feature } from '../../node/feature.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import type { Driver } from '../peers/driver.ts'
import type { ClaimOutcome } from '../peers/machine/claim-client.ts'
import { type LeaseOutcome, Ticket } from '../peers/machine/lease-client.ts'
import { importClaim } from './claim-copies.ts'
import {
  type Claim,
  isBack,
  isReserveRequest,
  isVoteRequest,
  RESERVATION_MS,
  type Reserve,
  VOTE,
  type Vote,
} from './wire.ts'

const LEASE_MS = 6_000
const ANSWER_MS = 1_200
const SWEEP_MS = 500

/**
 * Answers the claim and lease requests of processes of versions 0.1 and 0.2, by putting each
 * request to the vote of the newer processes on the caller's behalf.
 */
export class ProxyVotes implements Feature {
  private readonly node: ClusterNode
  private readonly driver: Driver
  /** The leases that this process has obtained on behalf of older processes, by name. */
  private readonly proxied = new Map<string, { readonly ticket: Ticket; readonly at: number }>()
  private cancel: CancelTimer | undefined

  constructor(node: ClusterNode, driver: Driver) {
    this.node = node
    this.driver = driver
  }

  start(): void {
    const { node } = this
    node.requests.handle(VOTE, isVoteRequest, (request): unknown => {
      if (isReserveRequest(request)) return this.reserve(request.lend)
      return isBack(request)
        ? this.release(request.back.key, request.back.id)
        : this.commitClaims(request.taken)
    })
    node.goodbyes.verdicts.add((_name, instanceId, how) => {
      for (const [key, { ticket }] of this.proxied) {
        const hasLeft = how === 'left' && instanceId && ticket.owner.startsWith(instanceId)
        if (hasLeft) this.release(key, ticket.owner)
      }
    })
    this.cancel = every(node.clock, SWEEP_MS, () => {
      const now = node.clock.now()
      for (const [key, { at }] of this.proxied) if (at + LEASE_MS < now) this.proxied.delete(key)
    })
  }

  stop(): void {
    this.cancel?.()
  }

  private async reserve({ key, id, agoMs, view, token }: Reserve): Promise<Vote> {
    const { driver, node } = this
    const now = driver.now()
    const claim = driver.machine.log.get(key)
    if (claim !== undefined && claim.holder !== id && claim.until > now - agoMs) {
      return { type: 'taken', leftMs: claim.until - now }
    }
    const ticket = new Ticket(key, id, token ?? 1, token === undefined ? RESERVATION_MS : LEASE_MS)
    const former = this.proxied.get(key)?.ticket
    if (former?.owner === id && former.number !== ticket.number) this.release(key, id)
    const reply = new Promise<LeaseOutcome>((done) => {
      driver.call(({ leases }) => leases.ask(ticket, { waits: false, floor: token ?? 0, done }))
    })
    const outcome = await within(node.clock, ANSWER_MS, reply)
    if (outcome === 'granted') {
      this.proxied.set(key, { ticket, at: now })
      return { type: 'lent', token: ticket.token > (token ?? 0) ? ticket.token : 0 }
    }
    driver.machine.leases.forget(ticket)
    // Abstain if our own vote timed out. A caller of version 0.1 does not understand abstentions,
    // so we refuse instead, and it retries. Such a caller is recognized by the missing `view`
    // field.
    const abstains = outcome === undefined && view !== undefined
    return abstains ? { type: 'lent', abstains } : { type: 'lent-to', id: '' }
  }

  private release(key: string, id: string): true {
    const ticket = this.proxied.get(key)?.ticket
    if (ticket?.owner !== id) return true
    this.proxied.delete(key)
    this.driver.call(({ leases }) => leases.release(ticket))
    return true
  }

  /**
   * Commits the claims of a caller of version 0.1 or 0.2 through the vote of the newer processes.
   * Version 0.1 sends its claims only after it has won them, and does not name their holder.
   */
  private async commitClaims(entries: readonly Claim[]): Promise<boolean> {
    const { driver, node } = this
    if (!driver.hasRoom('copy')) return false
    const commit = async (entry: Claim): Promise<boolean> => {
      const [name, ttlMs, holder = this.proxied.get(name)?.ticket.owner] = entry
      if (entry[2] === undefined) importClaim(driver, [name, ttlMs, holder ?? ''])
      if (holder === undefined) return true
      let giveUp = (): void => undefined
      const deciding = new Promise<ClaimOutcome>((done) => {
        giveUp = driver.call(({ claims }) => claims.claim({ name, holder, ttlMs, ageMs: 0 }, done))
      })
      const outcome = await within(node.clock, ANSWER_MS, deciding)
      giveUp()
      if (outcome !== undefined) this.release(name, holder)
      return outcome === 'won' || entry[2] === undefined
    }
    return (await Promise.all(entries.map(commit))).every(Boolean)
  }
}
