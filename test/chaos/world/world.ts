import { createHash } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { AgentEvent } from '../../../packages/agent/src/http/schemas.ts'
import type { Host, Network } from '../../support/index.ts'
import { Ledger } from '../ledger.ts'
import { Disk } from './disk.ts'
import { Member } from './member.ts'

/** In the suite's own mount namespace, so it is gone when the suite is. */
const ROOM = '/run/hearsay'
/** The runbook shows these addresses. */
export const SUBNET = '10.77'

export interface WorldOptions {
  readonly network: Network
  readonly names: readonly string[]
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

  constructor({ network, names, logs, onEvent, onCrash }: WorldOptions) {
    mkdirSync(logs, { recursive: true })
    this.network = network
    const { key } = this
    this.members = names.map((name) => {
      return new Member({
        machine: network.host(name),
        logs,
        key,
        disk: new Disk(join(ROOM, name)),
        seeds: () => this.others([name]).map((other) => this.member(other).gossip),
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

  /** The hosts of these members. */
  readonly machines = (names: readonly string[]): Host[] =>
    names.map((name) => this.member(name).machine)

  /** The names of all but these. */
  readonly others = (names: readonly string[]): string[] =>
    this.members.map(({ name }) => name).filter((name) => !names.includes(name))
}
