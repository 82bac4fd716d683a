import {
  type Delegate,
  limits,
  Memberlist,
  type MemberlistOptions,
  type Transport,
} from '@hearsay/memberlist'
import { openTcpTransport, openTlsTransport } from '@hearsay/memberlist/transport'
import { Serf } from '@hearsay/serf'
import type { AgentConfiguration } from '../configuration/agent-configuration.ts'
import type { Keys } from './keys.ts'
import { place } from './ports.ts'
import { tagsFromMetadata } from './serf.ts'

export const defaultGossipPort = 7_946

/** Starts the agent's member on the configured transport, with Serf's layer if it is asked for. */
export async function openGossip(
  configuration: AgentConfiguration,
  { keyring, save }: Keys,
  delegate: Delegate,
): Promise<{ readonly list: Memberlist; readonly serf?: Serf }> {
  const { advertise, bind, label, meta = new Uint8Array(), name, settings } = configuration
  const options: MemberlistOptions = {
    ...settings,
    bind,
    ...(configuration.transport !== 'udp' && { transport: await openTransport(configuration) }),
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

async function openTransport({
  bind,
  settings,
  tls,
  transport,
}: AgentConfiguration): Promise<Transport> {
  const { thing } = await place(bind.port, defaultGossipPort, (port) => {
    const maxStreams = settings.maxStreams + limits.closingStreams
    const options = { host: bind.host, port, maxStreams, streamTimeoutMs: settings.tcpTimeoutMs }
    return transport === 'tls' && tls
      ? openTlsTransport({ ...options, tls })
      : openTcpTransport({ ...options, tls })
  })
  return thing
}
