/** The bounds of the transports that carry packets over TCP. */
export const tcpLimits = {
  /** Connections for packets, in each direction. Streams have `maxStreams`. */
  connections: 4_096,
  /** Memory for frames that have partly arrived. Beyond it, the largest one is dropped. */
  receivingBytes: 64 * 1024 * 1024,
  /** Packets that wait for one peer. Further ones are lost, and counted as ENOBUFS. */
  queuedPackets: 1_024,
  /** Bytes that wait for one peer, likewise. */
  queuedBytesPerPeer: 24 * 1024 * 1024,
  /** Bytes that wait for all peers, likewise. */
  queuedBytes: 128 * 1024 * 1024,
  /** The time for a handshake, or to send or receive one frame. */
  frameSeconds: 10,
  /**
   * The age at which we replace a connection for packets. After a partition, TCP's backoff could
   * otherwise keep it silent for minutes. It also puts renewed certificates to use.
   */
  reuseSeconds: 30,
  /** How long closing waits for queued packets, among which is the news that we leave. */
  flushMs: 1_000,
} as const
