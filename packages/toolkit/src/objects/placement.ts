import { HearsayError } from '../common/errors.ts'
import { labelOf } from '../common/ids.ts'
import { ownerOf } from '../node/members/rendezvous.ts'
import type { ClusterNode } from '../node/node.ts'
import type { Directory, Entry } from './directory.ts'
import { OPEN, type OpenRequest, type OpenResult, WANTED } from './protocol.ts'

/** Identifies one object by its type's name and its id. */
export interface ObjectId {
  readonly name: string
  readonly id: string
  readonly key: string
  /**
   * `DEFINES + name`. A process announces a handler with this name to show that it can host objects
   * of this type.
   */
  readonly defines: string
}

/** The results of the attempts to open one object so far. */
export class Attempts {
  /** Why the object is not open yet. Undefined if no reachable process defines its type. */
  problem: string | undefined
  /**
   * The processes that could not open the object. The value is true if the process was full. Other
   * processes are tried first.
   */
  readonly refusals = new Map<string, boolean>()
  /**
   * The processes in which `open` has failed recently, each with its number of failures. They are
   * tried last.
   */
  readonly declines = new Map<string, number>()
  /** The leaving process that has been told that calls are waiting for the object. */
  notified: string | undefined
}

/**
 * The timeout of one request to open an object. If `open` takes longer, the request is repeated. A
 * single long request would not reveal that the process has frozen.
 */
const OPEN_MS = 2_000

/**
 * Decides which instance gets an object's calls, and in which process the object opens if it is not
 * open anywhere.
 */
export class Placement {
  private readonly node: ClusterNode
  private readonly directory: Directory
  /**
   * How many objects we are currently asking each process to open. Without this, a burst of new
   * objects would all go to the same process.
   */
  private readonly pendingOpens = new Map<string, number>()

  constructor(node: ClusterNode, directory: Directory) {
    this.node = node
    this.directory = directory
  }

  /** Returns the object's instance that accepts calls, if there is one. */
  find(object: ObjectId): Entry | undefined {
    for (const entry of this.directory.entriesOf(object.key)) {
      if (this.isUsable(object, entry)) return entry
    }
    return undefined
  }

  /**
   * Returns the object's instance that is closing and accepts only nested calls (calls that objects
   * make), if there is one.
   */
  findFinishing({ key }: ObjectId): Entry | undefined {
    return this.directory
      .entriesOf(key)
      .find(
        ({ stage, isOver, member }) =>
          stage === 'finishing' && !isOver && this.isResponsive(member),
      )
  }

  /** Whether this process is leaving, and no other process can open the object. */
  isLast(object: ObjectId): boolean {
    return this.node.phase === 'leaving' && this.hostsOf(object).length === 0
  }

  /**
   * Whether calls may be sent to an instance. If its process is unreachable, calls should wait here
   * instead. A call that was sent could fail without the caller knowing whether it ran.
   */
  isUsable({ defines }: ObjectId, { member, stage, isOver }: Entry): boolean {
    const { node } = this
    if (isOver || stage !== 'open') return false
    if (node.phase === 'leaving' && member === node.self.name) return true
    return node.view.candidates(defines).includes(member) && node.canReach(member)
  }

  /**
   * Makes one attempt to get the object opened. Resolves with true if the next attempt should
   * follow without a pause. If this throws, the waiting calls fail with that error.
   * @throws HearsayError ERR_HANDLER, ERR_OVERLOAD
   */
  async open(object: ObjectId, attempts: Attempts): Promise<boolean> {
    const hosts = this.isLast(object) ? [this.node.self.name] : this.hostsOf(object)
    const entries = this.directory.entriesOf(object.key)
    const holder = entries.find(({ member }) => this.isResponsive(member))
    if (holder !== undefined) {
      const isOpening = holder.stage === 'opening' && hosts.includes(holder.member)
      attempts.problem = `It is still ${isOpening ? 'opening' : 'closing'} at ${holder.member}.`
      this.notifyIfLeaving(holder.member, object, attempts)
      // `open` may have failed there already, and the process then declines to try again.
      const mayDecline = hosts.length > 1 && !attempts.declines.has(holder.member)
      return isOpening && (await this.ask(holder.member, object, attempts, mayDecline))
    }
    if (entries.length > 0)
      attempts.problem = `It is at ${entries[0].member}, which does not answer.`
    const able = this.remainingHosts(object, hosts, attempts)
    const member = this.choose(object, able, attempts)
    if (member === undefined) return false
    attempts.problem ??= `It is still opening at ${member}.`
    const mayDecline = able.length > 1 && !attempts.declines.has(member)
    this.count(member, 1)
    return await this.ask(member, object, attempts, mayDecline).finally(() =>
      this.count(member, -1),
    )
  }

  /**
   * Asks a leaving process to close this object before its other objects. If the request fails, the
   * object just waits for its turn.
   */
  private notifyIfLeaving(member: string, object: ObjectId, attempts: Attempts): void {
    if (attempts.notified === member || this.hostsOf(object).includes(member)) return
    attempts.notified = member
    const options = { timeoutMs: OPEN_MS }
    this.node.requests.request(member, WANTED, object.key, options).catch(() => undefined)
  }

  private hostsOf({ defines }: ObjectId): string[] {
    return this.node.view.candidates(defines).filter((member) => this.isResponsive(member))
  }

  private isResponsive(member: string): boolean {
    return this.node.canReach(member) && !this.node.membership.isStuck(member)
  }

  private remainingHosts(
    { name, id }: ObjectId,
    hosts: string[],
    { refusals }: Attempts,
  ): string[] {
    if (hosts.length > 0 && hosts.every((member) => refusals.get(member) === true)) {
      const text = `Every process that could open ${labelOf(name, id)} has as many objects as it can hold. Nothing ran.`
      throw new HearsayError('ERR_OVERLOAD', text, undefined, false)
    }
    if (hosts.every((member) => refusals.has(member))) refusals.clear()
    return hosts.filter((member) => !refusals.has(member))
  }

  /**
   * Chooses the process with the fewest failures and then the fewest objects. Ties are broken by
   * the key, so that simultaneous callers ask the same process.
   */
  private choose({ key }: ObjectId, able: string[], { declines }: Attempts): string | undefined {
    const soundest = minBy(able, (member) => declines.get(member) ?? -1)
    const loadOf = (member: string): number =>
      this.directory.loadOf(member) + (this.pendingOpens.get(member) ?? 0)
    return ownerOf(key, minBy(soundest, loadOf))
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
      const reply = this.node.requests.request(member, OPEN, request, { timeoutMs: OPEN_MS })
      result = (await reply) as OpenResult | undefined
    } catch (error) {
      const { code, cause } = error as HearsayError
      if (code === 'ERR_HANDLER') {
        attempts.declines.clear()
        const text = `Opening ${labelOf(name, id)} at ${member} failed: ${(cause as Error).message}`
        throw new HearsayError('ERR_HANDLER', text, cause, false)
      }
      const isListed = this.directory.entriesOf(key).some((entry) => entry.member === member)
      // The process has announced that it has the object, so `open` is probably just slow. Ask
      // again at once, because an error from `open` reaches us only as the reply to a pending
      // request.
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
    const count = (this.pendingOpens.get(member) ?? 0) + change
    if (count > 0) this.pendingOpens.set(member, count)
    else this.pendingOpens.delete(member)
  }
}

function minBy(members: string[], measure: (member: string) => number): string[] {
  const min = Math.min(...members.map(measure))
  return members.filter((member) => measure(member) === min)
}
