import { createHash } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { AgentEvent } from '../../../../packages/agent/src/contract/schemas.ts'
import type { Host, Network } from '../../../support/index.ts'
import { Ledger } from '../ledger.ts'
import { LARGE, type Shape } from '../shape.ts'
import { Disk } from './disk.ts'
import { Member } from './member.ts'

/** In the suite's own mount namespace, so it is gone when the suite is. */
const ROOM = '/run/hearsay'
/** The runbook shows these addresses. */
export const SUBNET = '10.77'

export interface WorldOptions {
  readonly network: Network
  readonly names: readonly string[]
  /** Default: each member has a disk, and joins all the others. */
  readonly shape?: Pick<Shape, 'hasDisks' | 'join'>
  /** Folder for what the agents write. */
  readonly logs: string
  readonly onEvent: (observer: string, event: AgentEvent) => void
  readonly onCrash: (name: string, how: string) => void
}

/** The members of one round, the network between them, and what was promised to their clients. */
export class World {
  readonly network: Network
  readonly ledger = new Ledger()
  readonly members: readonly Member[]
  /** A host on the same network that no fault of the network touches. */
  readonly outsider: Host
  /** The gossip key. */
  readonly key = createHash('sha256').update('chaos').digest('base64')
  /** Where a fault may keep a copy of a disk. */
  readonly backup = join(ROOM, 'backup')
  private readonly hasDisks: boolean

  constructor({ network, names, shape = LARGE, logs, onEvent, onCrash }: WorldOptions) {
    mkdirSync(logs, { recursive: true })
    this.network = network
    this.hasDisks = shape.hasDisks
    const { key } = this
    const seedsOf = (name: string): readonly string[] => {
      if (shape.join === 'all') return this.others([name])
      return shape.join === 'bare-seed' && name === names[0] ? [] : names.slice(0, 1)
    }
    this.members = names.map((name) => {
      return new Member({
        machine: network.host(name),
        logs,
        key,
        disk: new Disk(join(ROOM, name)),
        usesDisk: shape.hasDisks,
        seeds: () => seedsOf(name).map((other) => this.member(other).gossip),
        onEvent: (event) => onEvent(name, event),
        onCrash: (how) => onCrash(name, how),
      })
    })
    this.outsider = network.host('outsider', `${SUBNET}.255.1`)
  }

  readonly member = (name: string): Member => {
    const member = this.members.find((each) => each.name === name)
    if (member === undefined) throw new Error(`There is no member ${name}.`)
    return member
  }

  /** Sends SIGKILL. Without disks, a write may be lost only if none of the survivors has it. */
  async kill(victims: readonly Member[]): Promise<void> {
    await Promise.all(victims.map((each) => each.kill()))
    if (this.hasDisks) return
    for (const { name } of victims) this.ledger.diskWentBack(name, 0)
    const survivors = this.members.filter(({ isRunning }) => isRunning)
    const looks = survivors.map(async (survivor) => {
      const { life } = survivor
      const versions = await survivor.api.versions()
      if (survivor.isRunning && survivor.life === life) this.ledger.seenAt(survivor.name, versions)
    })
    await Promise.all(looks)
  }

  /** Sends SIGTERM while all others run. Without disks, they then answer for all its writes. */
  async stop(member: Member): Promise<void> {
    await member.stop()
    if (!this.hasDisks) this.ledger.handedOver(member.name, this.others([member.name]))
  }

  /** The hosts of these members. */
  readonly machines = (names: readonly string[]): Host[] =>
    names.map((name) => this.member(name).machine)

  /** The names of all but these. */
  readonly others = (names: readonly string[]): string[] =>
    this.members.map(({ name }) => name).filter((name) => !names.includes(name))
}
