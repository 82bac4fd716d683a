import {
  type Delegate,
  limits,
  Memberlist,
  type MemberlistOptions,
  type Transport,
} from '@hearsay/memberlist'
import { openTcpTransport, openTlsTransport } from '@hearsay/memberlist/transport'
import { Serf } from '@hearsay/serf'
import type { AgentConfiguration } from '../../configuration/agent-configuration.ts'
import { tagsFromMetadata } from '../../configuration/tags.ts'
import type { Keys } from './keys.ts'
import { place } from './ports.ts'

export const defaultGossipPort = 7_946

/**
 * Starts the agent's member, with Serf's layer if it is asked for.
 * @param instead takes the place of the configured transport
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
    // A join address without a port gets that of `bind`, or else the transport's, which may be random.
    ...(transport !== undefined && { transport, bind: { port: bind.port || defaultGossipPort } }),
    ...(name !== undefined && { name }),
    ...(label !== undefined && { label }),
    ...(keyring !== undefined && { keyring }),
    ...(advertise !== undefined && { advertise }),
  }
  if (!configuration.speaksSerf)
    return { list: await Memberlist.create({ ...options, meta, delegate }) }
  const serf = await Serf.create({ ...options, tags: tagsFromMetadata(meta), saveKeys: save })
  return { list: serf.memberlist, serf }
}

/** Memberlist opens its usual transport by itself. */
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
