// Replicas of shop.ts, and what they report of their claims, locks and singleton.
import { Program, untilNone } from '../../../support/index.ts'
import type { ProcessOptions } from '../../../support/process.ts'
import { doubledClaims, type Event, only, overlaps, staleTokens } from '../history.ts'
import { checkouts, Deployment, type Instance, type Release, SLOTS, stop } from './deployment.ts'
import type { Write } from './ledger.ts'
import type * as Shop from './shop.ts'

class ApplicationInstance implements Instance {
  readonly takesConditions = false
  readonly id: string
  readonly release: Release
  readonly process: Program<typeof Shop>

  constructor(id: string, release: Release, options: ProcessOptions) {
    this.id = id
    this.release = release
    const file = new URL('shop.ts', import.meta.url)
    this.process = new Program(file, { ...options, name: id, args: [checkouts[release]] })
  }

  ready(): Promise<void> {
    return untilNone(async () =>
      (await this.process.call('isReady')) ? [] : [`${this.id} is not ready`],
    )
  }

  write(write: Write): Promise<void> {
    return this.process.call('write', write)
  }

  contents(): Promise<Record<string, string>> {
    return this.process.call('contents')
  }
}

export class Applications extends Deployment<ApplicationInstance> {
  readonly history: Event[] = []
  /** Where the next process of a slot runs, and with which variables. */
  placeOf: (slot: number) => ProcessOptions
  /**
   * Jobs that the last release won a second time after a rollback had lost the claims. One of its
   * processes asked for them before the new release had met it, and waited for that release to end.
   */
  readonly repeatedJobs: string[] = []
  private readonly rollbackLosesClaims: boolean
  private readonly started: ApplicationInstance[] = []

  constructor(placeOf: (slot: number) => ProcessOptions, { rollbackLosesClaims = false } = {}) {
    super()
    this.placeOf = placeOf
    this.rollbackLosesClaims = rollbackLosesClaims
  }

  override async kill(slot: number): Promise<void> {
    const instance = this.at(slot)
    await super.kill(slot)
    this.ledger.excuseWritesAt(instance)
  }

  /** Starts a whole new group, and then stops the old group at once. */
  async switchTo(release: Release): Promise<void> {
    const old = this.running
    await this.startAll(release)
    await Promise.all(old.map(stop))
    await this.check()
  }

  /** Waits for new jobs, for the singleton, and for a turn at the lock at each of these slots. */
  async untilJobsRun(slots = SLOTS): Promise<void> {
    const since = this.history.length
    await untilNone(() => {
      const recent = this.history.slice(since)
      const holders = only(recent, 'locked').map(({ by }) => by)
      const waiting = slots.map((slot) => this.at(slot).id).filter((id) => !holders.includes(id))
      return [
        ...waiting.map((id) => `${id} gets no lock`),
        ...(only(recent, 'claimed').length < 3 ? ['jobs are not claimed'] : []),
        ...(only(recent, 'singleton').length === 0 ? ['the singleton does not run'] : []),
      ]
    })
  }

  untilHealthy(): Promise<void> {
    return untilNone(async () => {
      const codes = await Promise.all(this.running.map(({ process }) => process.call('codes')))
      return codes.flat()
    })
  }

  /** The number of processes that win a claim for which they all ask. */
  async winnersOf(key: string): Promise<number> {
    const won = await Promise.all(this.running.map(({ process }) => process.call('claim', key)))
    return won.filter(Boolean).length
  }

  brokenPromises(): string[] {
    return [
      ...doubledClaims(this.history),
      ...overlaps(this.history, 'singleton'),
      ...overlaps(this.history, 'locked'),
      ...staleTokens(this.history, 'locked'),
    ]
  }

  protected create(slot: number, release: Release, id: string): ApplicationInstance {
    const instance = new ApplicationInstance(id, release, this.placeOf(slot))
    instance.process.onEvent((report) => {
      const event = { ...report, by: id } as Event
      if (event.type === 'claimed' && release === 'last' && this.hasLostClaim(event.key)) {
        this.repeatedJobs.push(event.key)
      } else this.history.push(event)
    })
    this.started.push(instance)
    return instance
  }

  private hasLostClaim(key: string): boolean {
    const heads = this.started.filter(({ release }) => release === 'head')
    const winner = only(this.history, 'claimed').find((claim) => claim.key === key)?.by
    const isRolledBack = heads.every(({ process }) => process.child.killed)
    const isFirstRepeat = heads.some(({ id }) => id === winner) && !this.repeatedJobs.includes(key)
    return this.rollbackLosesClaims && isRolledBack && isFirstRepeat
  }
}
