// The entry point for the TCP and TLS transports. It also exports what you need to build and test a
// custom transport.

export type { OpenOptions, TransportLab } from './checks/bench.ts'
export { type TransportCheck, transportChecks } from './checks/checks.ts'
export { createCounters, isPacketRefused, type TransportCounters } from './transport/counters.ts'
export {
  abortedError,
  addressError,
  closedError,
  isDialable,
  timeoutError,
  unreachableError,
} from './transport/errors.ts'
export { type Connecting, type StreamSettings, Streams } from './transport/streams.ts'
export { checkTlsFiles, type TlsOptions } from './transport/tcp/certificates.ts'
export type { TcpTransport } from './transport/tcp/framed-transport.ts'
export { tcpLimits } from './transport/tcp/limits.ts'
export {
  dskitSettings,
  openTcpTransport,
  openTlsTransport,
  type TcpTransportOptions,
  type TlsTransportOptions,
} from './transport/tcp/transports.ts'
export type {
  DialOptions,
  Endpoint,
  StreamConnection,
  Transport,
  TransportHandler,
} from './transport/transport.ts'
export { snappyDecompress } from './wire/snappy.ts'
