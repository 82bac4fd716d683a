import {
  type Delegate,
  limits,
  Memberlist,
  type MemberlistOptions,
  type Transport,
} from '@hearsay/memberlist'
import { printWarning } from '@hearsay/memberlist/internal'
import { openTcpTransport, openTlsTransport } from '@hearsay/memberlist/transport'
import { Serf } from '@hearsay/serf'
import type { AgentConfiguration } from '../../configuration/agent-configuration.ts'
import { configuredTags } from '../../configuration/tags.ts'
import type { Keys } from './keys.ts'
import { place } from './ports.ts'

export const defaultGossipPort = 7_946

/**
 * Starts the agent's gossip member, with Serf on top if it is configured.
 * @param instead a transport to use instead of the configured one
 */
export async function openGossip(
  configuration: AgentConfiguration,
  { keyring, save }: Keys,
  delegate: Delegate,
  instead?: Transport,
): Promise<{ readonly list: Memberlist; readonly serf?: Serf }> {
  const { advertise, bind, label, meta = new Uint8Array(), name, settings } = configuration
  const transport = instead ?? (await openTransport(configuration))
  const options: MemberlistOptions = {
    ...settings,
    bind,
    // The agent logs the member's events itself. Without a logger, they would also go to stderr.
    logger: { debug() {}, info() {}, error() {}, warn: printMistake },
    // Memberlist uses `bind.port` for join addresses that have no port. Without it, memberlist
    // would use the port of our transport, which may have been chosen at random.
    ...(transport !== undefined && { transport, bind: { port: bind.port || defaultGossipPort } }),
    ...(name !== undefined && { name }),
    ...(label !== undefined && { label }),
    ...(keyring !== undefined && { keyring }),
    ...(advertise !== undefined && { advertise }),
  }
  if (!configuration.serf) return { list: await Memberlist.create({ ...options, meta, delegate }) }
  const serf = await Serf.create({ ...options, tags: configuredTags(meta), saveKeys: save })
  return { list: serf.memberlist, serf }
}

/**
 * Opens the TCP or TLS transport. Returns undefined for the default transport, which memberlist
 * opens itself.
 */
async function openTransport({
  bind,
  settings,
  tls,
  transport,
}: AgentConfiguration): Promise<Transport | undefined> {
  if (transport === 'udp') return undefined
  return await place(bind.port, defaultGossipPort, (port) => {
    const maxStreams = settings.maxStreams * limits.streamsPerPlace + limits.closingStreams
    const options = { host: bind.host, port, maxStreams, streamTimeoutMs: settings.tcpTimeoutMs }
    return transport === 'tls' && tls
      ? openTlsTransport({ ...options, tls })
      : openTcpTransport({ ...options, tls })
  })
}

/** Prints the warnings that point to a bug in the agent, with their stack. */
function printMistake({ code, err }: { code?: string; err?: unknown }, text: string): void {
  if (code === 'callback-failed') printWarning(text, err)
}
