import { randomUUID } from 'node:crypto'
import { networkInterfaces } from 'node:os'
import { isLoopback } from '@hearsay/input'
import { parseJoinAddress } from '@hearsay/memberlist/internal'
import { folderName } from '../discovery/neighbours.ts'
import type { DiscoveryPlan } from '../discovery/platforms.ts'

/** The default file in the folder of this name, or the process's own memory. */
export type DefaultStorePlan = { readonly folder: string } | 'memory'

export interface Program {
  readonly app: string
  readonly checkout: string
  readonly port: number | undefined
  /** Whether the coordinator is `sqlite`, by which the user asserts that there is one host. */
  readonly isOneHost: boolean
  readonly isTest: boolean
}

/**
 * Chooses what decides claims and leases without a coordinator. Returns undefined if there may be
 * several hosts. Only the settings count, so such a program is refused from its first replica on,
 * and not just once it meets a second host.
 */
export function planDefaultStore(
  discovery: DiscoveryPlan,
  { app, checkout, port, isOneHost, isTest }: Program,
): DefaultStorePlan | undefined {
  if (discovery.by === 'nobody' && discovery.isTest) return 'memory'
  if (discovery.by === 'machine') return { folder: folderName(app, checkout) }
  const addresses = discovery.by === 'addresses' ? discovery.addresses : []
  const isLocal = discovery.by === 'nobody' || (addresses.length > 0 && addresses.every(isOwn))
  if (!isLocal && !isOneHost) return undefined
  // The processes of a test that join each other need a file, but not the claims of earlier runs.
  if (isTest) return { folder: folderName(randomUUID()) }
  // Two clusters of one program that keep apart by their ports must not share the file.
  return { folder: folderName(app, checkout, addresses, port) }
}

function isOwn(address: string): boolean {
  const { host } = parseJoinAddress(address, 0)
  const interfaces = (): { address: string }[] =>
    Object.values(networkInterfaces()).flatMap((each) => each ?? [])
  return isLoopback(host) || interfaces().some((each) => each.address === host)
}

/** Whether the text is the coordinator `sqlite`, which stands for the default file. */
export function namesDefaultFile(text: unknown): boolean {
  return typeof text === 'string' && text.trim().toLowerCase() === 'sqlite'
}
