import type { Core } from '../core.ts'
import type { Source } from '../packets/source.ts'
import { outdo } from '../self.ts'
import { NodeRecord } from '../table/registry.ts'
import { reportConflict, sameAddress } from '../verdicts/apply-alive.ts'
import { LivenessCheck } from './liveness-check.ts'

/** How often, at most, we ask another member who has our name. */
const LOOK_EVERY_MS = 5_000
/** How often we check whether the process with our name is still there. */
const CHECK_EVERY_MS = 5_000
/** After this many probe time-outs, the others have long checked a move of ours. */
const MOVE_TIMEOUTS = 10

/**
 * Another process may have our name: one with the same configuration, or one that was started in
 * our place while we stood still. The others can know only one of us. So we ask one of them for its
 * state, to see whom it knows by our name, and ping that process. If it answers, it keeps the name:
 * we no longer answer pings for that name, and stop announcing ourselves. When it is gone, we take
 * the name back.
 *
 * On a machine with several addresses, the others may know us or our predecessor at one that we do not
 * advertise. The ping then comes back to us, and the name is ours.
 */
export class OwnName {
  /** If not, our other address counts as another process's: the others drop it only once it is silent. */
  mayMove = true
  private readonly core: Core
  private check: LivenessCheck | undefined
  private nextLookAt = Number.NEGATIVE_INFINITY
  private incarnation = 0
  /** Another address of ours at which the others know us, and until when they may still drop it. */
  private alias: { readonly record: NodeRecord; readonly until: number } | undefined

  constructor(core: Core) {
    this.core = core
  }

  /** Whether a check is running. The event `name` tells its result. */
  get isChecking(): boolean {
    return this.check !== undefined
  }

  claimed(record: NodeRecord, incarnation: number, source: Source): void {
    const { core } = this
    if (core.nameHolder !== undefined || this.isChecking) return
    if (source.via === 'answer') {
      this.checkHolder(record, incarnation)
      return
    }
    reportConflict(core, core.self, record)
    if (core.now < this.nextLookAt) return
    this.nextLookAt = core.now + LOOK_EVERY_MS
    core.sync.askAnybody()
  }

  /** Another process may have been started in our place, and nobody would tell us. */
  stoodStill(): void {
    this.core.effects.setTimer({ kind: 'own-name' }, LOOK_EVERY_MS)
  }

  /** The timer fired: look whether another process has our name, or whether it still has it. */
  look(): void {
    const { nameHolder, sync } = this.core
    if (nameHolder !== undefined) this.checkHolder(nameHolder, this.incarnation)
    else sync.askAnybody()
  }

  private checkHolder(record: NodeRecord, incarnation: number): void {
    if (this.isChecking) return
    this.incarnation = incarnation
    this.check = new LivenessCheck(this.core, record, (isAlive) => this.checked(record, isAlive))
    if (!this.mayMove) return
    this.core.namePing = { sequence: this.check.sequence, cameBack: () => this.foundSelf(record) }
  }

  /** The others keep an address for as long as we answer there. So if they reach it, we advertise it. */
  private foundSelf(record: NodeRecord): void {
    const { core, alias } = this
    this.check?.end()
    const previous = core.selfRecord
    if (alias === undefined || !sameAddress(alias.record, record)) {
      const waitMs = MOVE_TIMEOUTS * core.settings.probeTimeoutMs
      this.alias = { record, until: core.now + waitMs }
      core.effects.setTimer({ kind: 'own-name' }, waitMs + core.settings.probeTimeoutMs)
    } else if (core.now >= alias.until && !core.leaving) {
      this.alias = undefined
      const { name, meta, versions } = previous
      const moved = NodeRecord.of(name, record.address, record.port, meta, versions, record.host)
      core.members.setRecord(core.self, moved)
      core.effects.emit({ type: 'update', member: core.known(core.self), previous })
    }
    this.checked(record, false)
  }

  private checked(record: NodeRecord, isAlive: boolean): void {
    const { core } = this
    this.check = undefined
    core.namePing = undefined
    core.nameHolder = isAlive ? record : undefined
    core.effects.emit({ type: 'name', holder: core.nameHolder })
    if (isAlive) {
      const delayMs = CHECK_EVERY_MS / 2 + core.random('stagger', CHECK_EVERY_MS)
      core.effects.setTimer({ kind: 'own-name' }, delayMs)
      return
    }
    const { members, self } = core
    outdo(core, Math.max(members.incarnation(self), this.incarnation))
  }
}
