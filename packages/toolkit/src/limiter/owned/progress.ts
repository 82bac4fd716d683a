import { anything } from '../../common/shapes.ts'
import { Condition } from '../../common/timing.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { Scope } from './kind.ts'

// When the owners of rate limit keys change, each process hands its entries over to the new owners.
// It announces its progress in its member state, under the algorithm's name:
// - `EMPTY`: it has no entries.
// - `MOVING`: it has entries to send.
// - A hash of the list of owners: it has finished the handover to those owners.
//
// The hash is not kept up to date when the owners change again. Peers then ask with a request.
const EMPTY = 'empty'
const MOVING = 'moving'
/**
 * Other processes ask us whether our handover has finished. If it has not, we give it this long to
 * finish before we answer no.
 */
const WAIT_MS = 500
const NOBODY: readonly string[] = []

/**
 * The progress of this process's handover. `empty`: it has no entries. `done`: it has only its own.
 * `sending`: it is sending entries to their owners. `left over`: it has entries that it must send
 * later.
 */
export type Stage = 'empty' | 'done' | 'sending' | 'left over'

/**
 * Tracks which processes may still have rate limit entries for keys that this process owns. A
 * process that has none is "settled".
 *
 * With rendezvous hashing, a key never moves between two processes that both remain owners. Suppose
 * that B has handed all of A's keys to A. Then B stays settled for A while both are owners, whoever
 * else comes or goes. So when C joins, only C has to ask the others whether they have finished. A
 * membership change thus costs a few messages per process, instead of per pair of processes.
 */
export class Progress {
  private readonly node: ClusterNode
  private readonly scope: Scope
  private readonly handler: string
  /**
   * The current owners. `view` is their digest, which differs whenever keys have different owners.
   */
  private readonly peers: { readonly view: string; readonly owners: readonly string[] }
  private readonly advanced: Condition
  private readonly settled = new Set<string>()
  private readonly asked = new Set<string>()
  private owners = NOBODY
  private stage: Stage = 'empty'
  /**
   * A hash of the list of key owners, taken when `stage` was last reported. The stage `done` only
   * holds while the owners still have this hash.
   */
  private stageView = ''
  /**
   * Incremented when a member departs, or when it or this process stops being an owner, while we
   * are asking that member whether its handover has finished. The replies that are in flight may
   * then be outdated.
   */
  private resets = 0
  private cached: readonly string[] | undefined

  constructor(node: ClusterNode, scope: Scope, peers: Progress['peers']) {
    this.node = node
    this.scope = scope
    this.handler = `hearsay:${scope.name}:settled`
    this.peers = peers
    this.advanced = new Condition(node.clock)
    node.requests.handle(this.handler, anything, (_, { from }) =>
      this.advanced.until(() => this.isSettledFor(from), WAIT_MS),
    )
    node.state.watch(scope.name, anything, (member, id, value, former) => {
      this.cached = undefined
      if (id !== scope.name || former === undefined || member === node.self.name) return
      if (this.areBothOwners(member) && value === peers.view) this.settled.add(member)
    })
    node.departures.add((member) => this.forget(member))
  }

  /** The processes that may still have entries for keys that this process owns. */
  get unsettled(): readonly string[] {
    this.followView()
    const { view, self } = this.node
    this.cached ??= view.active.flatMap(({ name }) =>
      name === self.name || this.isSettled(name) ? [] : name,
    )
    return this.cached
  }

  /**
   * Records how far this process has got with its handover. Other processes normally ask for that
   * with a request, so the member state need not show every stage. But they believe a member state
   * that says "no entries" (`EMPTY`) or "entries to send" (`MOVING`), so those values must never be
   * stale.
   */
  report(stage: Stage): void {
    const { state } = this.node
    this.stage = stage
    this.stageView = this.peers.view
    this.advanced.notify()
    const announced = state.get(this.node.self.name, this.scope.name)
    if (stage === 'empty') state.set(this.scope.name, EMPTY)
    else if (stage === 'left over') state.set(this.scope.name, MOVING)
    else if (announced === EMPTY || announced === MOVING) {
      state.set(this.scope.name, stage === 'done' ? this.stageView : MOVING)
    }
  }

  /** Asks the owners that may still have our entries whether they have finished their handover. */
  inquire(): void {
    for (const member of this.unsettled) {
      if (this.asked.has(member) || this.settled.has(member)) continue
      if (this.areBothOwners(member)) void this.ask(member)
    }
  }

  private async ask(member: string): Promise<void> {
    const { resets } = this
    this.asked.add(member)
    const answer = await this.node.requests.request(member, this.handler, null).catch(() => false)
    this.asked.delete(member)
    this.followView()
    if (answer !== true) return
    if (resets === this.resets) this.settled.add(member)
    else this.inquire()
    this.cached = undefined
  }

  private isSettled(member: string): boolean {
    // A member that announces no progress does not run this algorithm, and so has no entries.
    const progress = this.node.state.get(member, this.scope.name) ?? EMPTY
    return progress === EMPTY || (progress !== MOVING && this.settled.has(member))
  }

  private isSettledFor(member: string): boolean {
    if (!this.areBothOwners(member)) return false
    return this.stage === 'empty' || (this.stage === 'done' && this.stageView === this.peers.view)
  }

  private areBothOwners(member: string): boolean {
    this.followView()
    return this.owners.includes(member) && this.owners.includes(this.node.self.name)
  }

  /**
   * Updates `settled` after the owners have changed. If a process stops being an owner, its keys
   * move to other processes, and may move back later. Its earlier handover to us then proves
   * nothing, so we forget it. If we stop being an owner ourselves, we forget all handovers.
   */
  private followView(): void {
    const { self } = this.node
    const { owners } = this.peers
    if (owners === this.owners) return
    const staying = new Set(owners.includes(self.name) ? owners : [])
    for (const member of this.owners) if (!staying.has(member)) this.forget(member)
    this.owners = owners
    this.cached = undefined
  }

  private forget(member: string): void {
    this.settled.delete(member)
    this.cached = undefined
    if (this.asked.has(member)) this.resets++
  }
}
