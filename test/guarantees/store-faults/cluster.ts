import { Checker } from './checker.ts'
import { ConditionChecker } from './conditional/checker.ts'
import { rewriteInFormat1 } from './disk/format-1.ts'
import { FirstCopies } from './first-copies.ts'
import { Member, MemberProcess, named } from './member.ts'
import { Network } from './network.ts'
import type { ClientWrite, Start, Stop } from './plan.ts'
import { openStore } from './stores.ts'
import type { World } from './world.ts'

const RETRY_MS = 1_000

/** Starts and stops the members of one run, and tells the network and the checker. */
export class Cluster {
  readonly world: World
  readonly members: readonly Member[]
  readonly checker: Checker
  readonly conditions: ConditionChecker
  readonly network: Network
  private readonly copies: FirstCopies
  private processes = 0

  constructor(world: World) {
    this.world = world
    this.members = world.plan.kinds.map((_, index) => new Member(world, index))
    this.checker = new Checker(world, this.members)
    this.conditions = new ConditionChecker(this.members, (kind, text) =>
      this.checker.report(kind, text),
    )
    this.copies = new FirstCopies(this.members, this.checker)
    this.network = new Network(world, this.members, this.checker)
  }

  run(ms: number): Promise<void> {
    return this.world.scheduler.run(ms, () => {
      this.checker.afterStep()
      this.copies.afterStep()
      const { isConditional, isDeploying } = this.world.plan
      if (isConditional === true && isDeploying !== true) this.conditions.afterStep()
    })
  }

  start(member: Member, start: Start): void {
    if (member.process !== undefined) return
    const { world } = member
    const { disk, isNoticed, diesAt } = start
    if (member.kind === 'agent' && disk !== 'own') {
      this.checker.lostData(member)
      member.changeDisk(disk, this.members)
    }
    // A member can go back to the last release only with an empty disk or an old backup.
    const version = member.disk.hasNewerFormat ? 'today' : start.version
    const process = new MemberProcess(++this.processes, member, version)
    member.process = process
    member.log(
      `starts (${version}${member.kind === 'agent' ? `, disk: ${disk}` : ''}${isNoticed ? '' : ', unnoticed'})`,
    )
    const again = { ...start, disk: 'own', diesAt: diesAt.slice(1), afterMs: 50 } as const
    const open = async (): Promise<void> => {
      if (member.hasFormat1) await this.rewriteData(member)
      if (diesAt.length > 0 && member.kind === 'agent') {
        const how = member.random.pick(['kill', 'power loss'] as const)
        this.stop(member, { how, at: { event: 'disk', count: diesAt[0] }, back: again })
      }
      const send = (to: string, bytes: Uint8Array, isOneWay = false): Promise<void> => {
        this.copies.sent(process, named(this.members, to), bytes)
        return this.network.send(process, to, bytes, isOneWay)
      }
      process.store = await openStore(world.builds[version], process, send)
      // The driver of the last release never reads this property.
      if (member.kind !== 'map')
        process.store.driver.sendOneWay = (to, bytes) => void send(to, bytes, true)
      this.copies.started(process)
      this.network.started(member, isNoticed)
    }
    process.after(0, () => {
      open().catch((error: unknown) => {
        member.log(`cannot start: ${String(error)}`)
        this.checker.couldNotStart(member, error)
        this.stop(member, { how: 'kill', back: { ...again, afterMs: RETRY_MS } })
      })
    })
  }

  stop(member: Member, stop: Stop, where = ''): void {
    const { process, world } = member
    const { at, back, how } = stop
    if (process === undefined) return
    if (at !== undefined) {
      const spring = (place: string): void => {
        if (process.isAlive) this.stop(member, { how, ...(back && { back }) }, ` at: ${place}`)
      }
      member.setTrap(at.event, at.count, spring)
      return
    }
    const end = (): void => {
      if (!process.isAlive) return
      member.log(`stops (${how})${where}`)
      process.isAlive = false
      member.process = undefined
      member.lastStop = how
      if (how === 'power loss') member.disk.losePower()
      this.checker.stopped(member)
      this.network.stopped(member)
      if (back !== undefined) world.during(back.afterMs, () => this.start(member, back))
    }
    const { driver } = process
    if (how === 'close' && driver !== undefined)
      process.after(0, () => void driver.close().then(end))
    else end()
  }

  write(member: Member, write: ClientWrite): void {
    const { process } = member
    process?.after(0, () => {
      const { store } = process
      if (store === undefined || store.driver.isClosed) return
      this.copies.written(write)
      this.checker.write(process, write, (value) => store.write(write, value))
    })
  }

  failDisk(member: Member, how: 'full' | 'sync', after: number, ms: number): void {
    const spring = (where: string): void => {
      member.log(`has a failing disk (${how}) for ${ms} ms, from: ${where}`)
      member.disk.failure = how
      this.checker.diskFails(member)
      member.world.during(ms, () => {
        member.disk.failure = undefined
      })
    }
    if (member.kind === 'agent') member.setTrap('disk', after + 1, spring)
  }

  private async rewriteData(member: Member): Promise<void> {
    await rewriteInFormat1(member.world.builds.release)
    member.hasFormat1 = false
    member.log('has its data in format 1')
  }
}
