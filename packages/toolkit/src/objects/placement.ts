import { HearsayError } from '../common/errors.ts'
import { labelOf } from '../common/ids.ts'
import { ownerOf } from '../node/members/rendezvous.ts'
import type { ClusterNode } from '../node/node.ts'
import type { Directory, Entry } from './directory.ts'
import { OPEN, type OpenRequest, type OpenResult, WANTED } from './protocol.ts'

/** One object, as a caller names it. */
export interface ObjectId {
  readonly name: string
  readonly id: string
  readonly key: string
  /** `DEFINES` and the name. */
  readonly defines: string
}

/** What the attempts to open one object have shown so far. */
export class Attempts {
  /** Why it is not open yet. Undefined: no process defines it. */
  problem: string | undefined
  /** The processes that could not open it, and whether they were full. The others go first. */
  readonly refusals = new Map<string, boolean>()
  /** The processes at which `open` has failed of late, and how often. They come last. */
  readonly declines = new Map<string, number>()
  /** The leaving process that knows that calls wait for the object. */
  notified: string | undefined
}

/** A slow `open` is waited for in several requests, so that a process that freezes is noticed. */
const OPEN_MS = 2_000

/** Decides where calls of an object go, and where it opens if it is nowhere. */
export class Placement {
  private readonly node: ClusterNode
  private readonly directory: Directory
  /** The objects that we have asked each process to open. A burst would all go to one otherwise. */
  private readonly asked = new Map<string, number>()

  constructor(node: ClusterNode, directory: Directory) {
    this.node = node
    this.directory = directory
  }

  /** The instance that takes calls, if there is one. */
  find(object: ObjectId): Entry | undefined {
    for (const entry of this.directory.entriesOf(object.key)) {
      if (this.isUsable(object, entry)) return entry
    }
    return undefined
  }

  /** The instance that takes only nested calls, because it is closing. */
  findFinishing({ key }: ObjectId): Entry | undefined {
    return this.directory
      .entriesOf(key)
      .find(({ stage, isOver, member }) => stage === 'finishing' && !isOver && this.isHeard(member))
  }

  /** Whether this process is leaving, and no other can open the object. */
  isLast(object: ObjectId): boolean {
    return this.node.phase === 'leaving' && this.hostsOf(object).length === 0
  }

  /** A call to a silent process would end with `mayHaveRun`, so it had better wait here. */
  isUsable({ defines }: ObjectId, { member, stage, isOver }: Entry): boolean {
    const { node } = this
    if (isOver || stage !== 'open') return false
    if (node.phase === 'leaving' && member === node.self.name) return true
    return node.view.candidates(defines).includes(member) && node.canReach(member)
  }

  /**
   * Makes one attempt to have the object opened, and says whether to go on without a pause.
   * @throws HearsayError ERR_HANDLER, ERR_OVERLOAD: the waiting calls fail
   */
  async open(object: ObjectId, attempts: Attempts): Promise<boolean> {
    const hosts = this.isLast(object) ? [this.node.self.name] : this.hostsOf(object)
    const entries = this.directory.entriesOf(object.key)
    const holder = entries.find(({ member }) => this.isHeard(member))
    if (holder !== undefined) {
      const isOpening = holder.stage === 'opening' && hosts.includes(holder.member)
      attempts.problem = `It is still ${isOpening ? 'opening' : 'closing'} at ${holder.member}.`
      this.notifyIfLeaving(holder.member, object, attempts)
      return isOpening && (await this.ask(holder.member, object, attempts, false))
    }
    if (entries.length > 0)
      attempts.problem = `It is at ${entries[0].member}, which does not answer.`
    const able = this.ableOf(object, hosts, attempts)
    const member = this.choose(object, able, attempts)
    if (member === undefined) return false
    attempts.problem ??= `It is still opening at ${member}.`
    const mayDecline = able.length > 1 && !attempts.declines.has(member)
    this.count(member, 1)
    return await this.ask(member, object, attempts, mayDecline).finally(() =>
      this.count(member, -1),
    )
  }

  /** It closes that object first. If the request fails, the object merely waits for its turn. */
  private notifyIfLeaving(member: string, object: ObjectId, attempts: Attempts): void {
    if (attempts.notified === member || this.hostsOf(object).includes(member)) return
    attempts.notified = member
    const options = { timeoutMs: OPEN_MS }
    this.node.requests.request(member, WANTED, object.key, options).catch(() => undefined)
  }

  private hostsOf({ defines }: ObjectId): string[] {
    return this.node.view.candidates(defines).filter((member) => this.isHeard(member))
  }

  private isHeard(member: string): boolean {
    return this.node.canReach(member) && !this.node.membership.isStuck(member)
  }

  private ableOf({ name, id }: ObjectId, hosts: string[], { refusals }: Attempts): string[] {
    if (hosts.length > 0 && hosts.every((member) => refusals.get(member) === true)) {
      const text = `Every process that could open ${labelOf(name, id)} has as many objects as it can hold. Nothing ran.`
      throw new HearsayError('ERR_OVERLOAD', text, undefined, false)
    }
    if (hosts.every((member) => refusals.has(member))) refusals.clear()
    return hosts.filter((member) => !refusals.has(member))
  }

  /** Among equals the key decides, so that simultaneous callers ask the same process. */
  private choose({ key }: ObjectId, able: string[], { declines }: Attempts): string | undefined {
    const soundest = leastBy(able, (member) => declines.get(member) ?? -1)
    const loadOf = (member: string): number =>
      this.directory.loadOf(member) + (this.asked.get(member) ?? 0)
    return ownerOf(key, leastBy(soundest, loadOf))
  }

  private async ask(
    member: string,
    { name, id, key }: ObjectId,
    attempts: Attempts,
    mayDecline: boolean,
  ): Promise<boolean> {
    const request: OpenRequest = { name, id, mayDecline }
    let result: OpenResult | undefined
    try {
      const asking = this.node.requests.request(member, OPEN, request, { timeoutMs: OPEN_MS })
      result = (await asking) as OpenResult | undefined
    } catch (error) {
      const { code, cause } = error as HearsayError
      if (code === 'ERR_HANDLER') {
        attempts.declines.clear()
        const text = `Opening ${labelOf(name, id)} at ${member} failed: ${(cause as Error).message}`
        throw new HearsayError('ERR_HANDLER', text, cause, false)
      }
      const isListed = this.directory.entriesOf(key).some((entry) => entry.member === member)
      // Between two requests, a failure of `open` would go unnoticed.
      if (code === 'ERR_TIMEOUT' && isListed) return true
      result = { outcome: 'unable', problem: `${member} does not answer.` }
    }
    if (result?.outcome === 'declined' && mayDecline) {
      attempts.declines.set(member, Number(result.failures) || 0)
      return true
    }
    if (result?.outcome === 'unable') attempts.problem = result.problem
    if (result?.outcome === 'taken') attempts.problem = 'Another process still has its lease.'
    const isFull = result?.outcome === 'full'
    if (isFull || result?.outcome === 'unable') attempts.refusals.set(member, isFull)
    return isFull
  }

  private count(member: string, change: number): void {
    const count = (this.asked.get(member) ?? 0) + change
    if (count > 0) this.asked.set(member, count)
    else this.asked.delete(member)
  }
}

function leastBy(members: string[], measure: (member: string) => number): string[] {
  const least = Math.min(...members.map(measure))
  return members.filter((member) => measure(member) === least)
}
