import { nodeTls } from '../../builtins.ts'
import { calls } from '../../calls.generated.ts'
import { MemberlistError } from '../../errors.ts'
import type { UdpTcpOptions } from '../udp-tcp.ts'
import { alertmanagerFraming } from './alertmanager-framing.ts'
import type { TlsOptions } from './certificates.ts'
import { dskitFraming } from './dskit-framing.ts'
import { FramedTransport, type TcpTransport } from './framed-transport.ts'
import { plainSockets, TlsSockets } from './sockets.ts'

export interface TcpTransportOptions extends UdpTcpOptions {
  /** The certificate files for mutual TLS. Default: plain TCP. */
  readonly tls?: TlsOptions | undefined
}

export interface TlsTransportOptions extends UdpTcpOptions {
  /** The certificate files for mutual TLS. */
  readonly tls: TlsOptions
}

/**
 * The memberlist settings that Grafana's dskit overrides, because it opens a TCP connection for
 * every packet.
 */
export const dskitSettings = {
  probeIntervalMs: 5_000,
  probeTimeoutMs: 2_000,
  disableTcpPings: true,
  udpBufferSize: dskitFraming.maxPacketBytes,
} as const

/**
 * Opens a TCP-only transport in the format of Grafana's dskit: one connection for each packet of up
 * to 10 MiB.
 * @throws MemberlistError ERR_ADDRESS_IN_USE, ERR_BIND, ERR_ADDRESS, ERR_CONFIG
 */
export async function openTcpTransport(options: TcpTransportOptions): Promise<TcpTransport> {
  calls.check('openTcpTransport', arguments)
  const sockets = options.tls ? await dskitTlsSockets(options.tls) : plainSockets
  return await FramedTransport.open(options, dskitFraming, sockets)
}

function dskitTlsSockets(tls: TlsOptions): Promise<TlsSockets> {
  // With TLS 1.3, Node always sends session tickets. dskit closes without reading them, which resets
  // the connection and cuts off large packets. So we listen with 1.2, unless Node forbids it.
  const maxVersion = nodeTls().DEFAULT_MIN_VERSION === 'TLSv1.3' ? 'TLSv1.3' : 'TLSv1.2'
  return TlsSockets.open(tls, { maxVersion })
}

/**
 * Opens a mutual TLS transport in the format of Alertmanager's `--cluster.tls-config`, in which
 * packets share a connection.
 * @throws MemberlistError ERR_ADDRESS_IN_USE, ERR_BIND, ERR_ADDRESS, ERR_CONFIG
 */
export async function openTlsTransport(options: TlsTransportOptions): Promise<TcpTransport> {
  calls.check('openTlsTransport', arguments)
  if (!options.tls)
    throw new MemberlistError(
      'ERR_CONFIG',
      'The TLS transport needs tls: { certFile, keyFile, caFile }.',
    )
  return await FramedTransport.open(
    options,
    alertmanagerFraming,
    await TlsSockets.open(options.tls),
  )
}
