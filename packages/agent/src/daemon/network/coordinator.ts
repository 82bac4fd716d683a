import { setTimeout as delay } from 'node:timers/promises'
import type { Memberlist } from '@hearsay/memberlist'
import type { Coordinator, CoordinatorConnection } from 'hearsay'
import { coordinatorFrom, namesDefaultFile } from 'hearsay/internal'
import { addressText } from '../../configuration/address.ts'
import type { AgentConfiguration } from '../../configuration/agent-configuration.ts'
import { reasonOf, usageFailure } from '../../failure.ts'
import type { Log } from '../logging/log.ts'
import { drivers } from './drivers.ts'

const LOOKUP_INTERVAL_MS = 5_000

/** Creates the configured coordinator and validates its settings, without connecting to it. */
export async function coordinatorOf({
  coordinator,
  label,
}: AgentConfiguration): Promise<Coordinator | undefined> {
  // The default file lists no processes, but the agent may share the application's environment.
  if (coordinator === undefined || namesDefaultFile(coordinator)) return undefined
  if (label !== undefined) return coordinatorFrom(coordinator, drivers).catch(refuse)
  throw usageFailure('--coordinator needs --label, with the name of the application to find.')
}

/** Finds an application's processes by looking them up at the application's coordinator. */
export class CoordinatorSearch {
  private readonly connection: CoordinatorConnection
  private readonly log: Log
  private readonly closing = new AbortController()
  private isFailing = false

  static async open(
    configuration: AgentConfiguration,
    log: Log,
  ): Promise<CoordinatorSearch | undefined> {
    const coordinator = await coordinatorOf(configuration)
    const context = { app: configuration.label ?? '', warn: (text: string) => log.warn(text) }
    const connection = await coordinator?.connect(context).catch(refuse)
    return connection && new CoordinatorSearch(connection, log)
  }

  private constructor(connection: CoordinatorConnection, log: Log) {
    this.connection = connection
    this.log = log
  }

  /**
   * Returns the addresses that the coordinator lists, except for those of current members. The
   * result is empty while the coordinator is unreachable.
   */
  async newAddresses(list: Memberlist): Promise<string[]> {
    const { signal } = this.closing
    const { name, host, port } = list.local
    try {
      const listed = await this.connection.discovery.lookup({ name, host, port, signal })
      this.isFailing = false
      const known = new Set(list.members.map((member) => addressText(member.host, member.port)))
      return listed.filter((address) => !known.has(address))
    } catch (error) {
      if (!this.isFailing && !signal.aborted) this.log.warn(reasonOf(error))
      this.isFailing = true
      return []
    }
  }

  /**
   * Periodically joins the new addresses that the coordinator lists, until `close` is called. A
   * deploy can replace all processes at once, and then no known member is left to tell us of the
   * new ones.
   */
  async follow(list: Memberlist): Promise<void> {
    const { signal } = this.closing
    while (await delay(LOOKUP_INTERVAL_MS, true, { signal }).catch(() => false)) {
      const addresses = await this.newAddresses(list)
      // Join errors are expected and ignored, because the coordinator keeps listing a crashed
      // process for a while.
      if (addresses.length > 0) list.internal.joinListed(addresses).catch(() => undefined)
    }
  }

  async close(): Promise<void> {
    this.closing.abort()
    await this.connection.discovery.withdraw?.()
    await this.connection.close()
  }
}

function refuse(error: unknown): never {
  throw usageFailure(reasonOf(error), undefined, 'ERR_COORDINATOR')
}
