import { limits, type Settings } from '@hearsay/memberlist'
import { dskitSettings, type TlsOptions } from '@hearsay/memberlist/transport'
import { SPEAKS_BYTES } from '@hearsay/memberlist/wire'
import { encodeTags, serfSettings } from '@hearsay/serf'
import { usageFailure } from '../failure.ts'
import type { agentFlags } from './agent-flags.ts'
import type { Values } from './flag.ts'
import type { Origin, Resolved } from './resolve.ts'
import { effectiveSettings } from './settings.ts'
import { configuredTags } from './tags.ts'

type ResolvedFlags = Resolved<typeof agentFlags>

/** The values that are derived from several flags. */
export interface GossipConfiguration extends Pick<Values<typeof agentFlags>, 'kv'> {
  readonly settings: Settings
  readonly tls: TlsOptions | undefined
}

/** The protocol settings that one flag gives, and where that flag was set. */
export interface Override {
  readonly given: Partial<Settings>
  readonly origin: Origin
}

/** Lists the settings that override the profile. A later entry wins over an earlier one. */
export function overridesOf({ values, origins }: ResolvedFlags): Override[] {
  return [
    { given: values.serf ? serfSettings : {}, origin: origins.serf },
    { given: values.transport === 'tcp' ? dskitSettings : {}, origin: origins.transport },
    { given: values.set, origin: origins.set },
  ]
}

/**
 * Derives the gossip settings from the flags, and rejects flags that conflict.
 * @throws CommandFailure with exit code 2
 */
export function gossipConfiguration(resolved: ResolvedFlags): GossipConfiguration {
  const { values, origins } = resolved
  const overrides: Partial<Settings> = {}
  for (const { given } of overridesOf(resolved)) Object.assign(overrides, given)
  const settings = effectiveSettings(values.profile, overrides)
  if (values.serf && values.kv === 'go-example') {
    throw usageFailure('--serf and --kv go-example both need the gossip messages; use one of them.')
  }
  const lacksSerf =
    origins.serf.source === 'default' &&
    values.kv !== 'go-example' &&
    settings.delegateProtocolMin === serfSettings.delegateProtocolMin &&
    settings.delegateProtocolMax === serfSettings.delegateProtocolMax
  // Serf members would send their messages, with gossip keys in some, into this agent's events.
  if (lacksSerf) throw usageFailure("These are Serf's delegate protocol versions; give --serf.")
  checkMetaSize(resolved)
  return { settings, tls: tlsOf(resolved), kv: kvOf(resolved) }
}

function checkMetaSize({ values: { meta, noLinks, serf: asTags }, origins }: ResolvedFlags): void {
  if (meta === undefined) return
  const { length } = asTags ? encodeTags(configuredTags(meta)) : meta
  const room = limits.metaBytes - (noLinks ? 0 : SPEAKS_BYTES)
  if (length <= room) return
  throw usageFailure(
    `${origins.meta.label} is ${length} bytes${asTags ? ' as tags' : ''}; expected at most ${room}.`,
    noLinks
      ? undefined
      : `Shorten it, or give --no-links: links take ${SPEAKS_BYTES} bytes of the metadata.`,
  )
}

function kvOf({ values, origins }: ResolvedFlags): GossipConfiguration['kv'] {
  if (!values.noLinks || values.kv !== 'native') return values.kv
  if (origins.kv.source === 'default') return 'none'
  throw usageFailure('--kv native replicates over links, so it cannot be used with --no-links.')
}

function tlsOf({ values }: ResolvedFlags): TlsOptions | undefined {
  const {
    transport,
    tlsCert: certFile,
    tlsKey: keyFile,
    tlsCa: caFile,
    tlsServerName: serverName,
  } = values
  if (transport !== 'tls' && (certFile ?? keyFile ?? caFile ?? serverName) === undefined)
    return undefined
  if (transport === 'udp')
    throw usageFailure(
      'The --tls flags need --transport tls or --transport tcp.',
      'For the HTTP API, use --http-tls-cert and --http-tls-key.',
    )
  if (certFile === undefined || keyFile === undefined || caFile === undefined) {
    throw usageFailure('TLS needs all of --tls-cert, --tls-key and --tls-ca.')
  }
  return { certFile, keyFile, caFile, serverName }
}
