import type { Core } from '../core.ts'
import type { Source } from '../packets/source.ts'
import { raiseIncarnation } from '../self.ts'
import { NodeRecord } from '../table/registry.ts'
import { reportConflict, sameAddress } from '../verdicts/apply-alive.ts'
import { LivenessCheck } from './liveness-check.ts'

/**
 * The minimum interval between two searches for another process with our name. An alive message
 * with our name and a different address triggers such a search, which is a push/pull. After this
 * process was paused, we also search once, with this delay.
 */
const LOOKUP_EVERY_MS = 5_000
/**
 * The average time between two checks of whether the other process with our name is still running.
 */
const CHECK_EVERY_MS = 5_000
/** The time, in probe timeouts, that the other members get to verify a new address of ours. */
const MOVE_TIMEOUTS = 10

/**
 * Resolves conflicts over our own name. Another process may have the same name, because it has the
 * same configuration or was started as our replacement while we were paused. The other members can
 * list only one of the two. So we fetch one member's table to see which address it has for our
 * name, and ping that address. If a process answers, it keeps the name: we stop answering pings for
 * the name and stop announcing ourselves. When that process is gone, we take the name back.
 *
 * On a machine with several addresses, the other members may list us, or our predecessor, at an
 * address that we do not advertise. We then receive our own ping, and keep the name. For the
 * exception, see `mayMove`.
 */
export class OwnName {
  /**
   * Whether we may change our advertised address. It is false if the application chose the address.
   *
   * The other members may list us at another address of this machine, and they keep an address for
   * as long as it answers. If we may not move there, we act as if another process ran there, and
   * stop answering pings for our name. The other members then switch to our advertised address.
   */
  mayMove = true
  private readonly core: Core
  private check: LivenessCheck | undefined
  private nextLookupAt = Number.NEGATIVE_INFINITY
  private incarnation = 0
  /**
   * Set when the other members list us at one of our addresses that we do not advertise. They have
   * until the time `until` to switch to the advertised address. After that, we adopt the listed
   * one.
   */
  private alias: { readonly record: NodeRecord; readonly until: number } | undefined

  constructor(core: Core) {
    this.core = core
  }

  /**
   * Whether we are pinging an address at which another process may be using our name. The `name`
   * event reports the result.
   */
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
    if (core.now < this.nextLookupAt) return
    this.nextLookupAt = core.now + LOOKUP_EVERY_MS
    core.sync.pushPullWithRandomMember()
  }

  /**
   * Schedules a check for another process with our name. Call this after our process was paused,
   * since a replacement may have started unnoticed in the meantime.
   */
  resumedAfterPause(): void {
    this.core.effects.setTimer({ kind: 'own-name' }, LOOKUP_EVERY_MS)
  }

  /**
   * Handles the `own-name` timer. If another process holds our name, this pings it to see whether
   * it is still running. Otherwise it starts a push/pull, to see at which address we are listed.
   */
  checkName(): void {
    const { nameHolder, sync } = this.core
    if (nameHolder !== undefined) this.checkHolder(nameHolder, this.incarnation)
    else sync.pushPullWithRandomMember()
  }

  private checkHolder(record: NodeRecord, incarnation: number): void {
    if (this.isChecking) return
    this.incarnation = incarnation
    this.check = new LivenessCheck(this.core, record, (isAlive) => this.checked(record, isAlive))
    if (!this.mayMove) return
    this.core.namePing = { sequence: this.check.sequence, cameBack: () => this.foundSelf(record) }
  }

  /**
   * Called when our ping to a possible duplicate of this member arrives at our own socket. The
   * other members therefore list us at one of our own addresses, but not at the advertised one.
   * They keep an address for as long as it answers, so they may never switch. We give them some
   * time, and then advertise the listed address ourselves.
   */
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
    raiseIncarnation(core, Math.max(members.incarnation(self), this.incarnation))
  }
}
