/** The limits of the transports that carry packets over TCP. */
export const tcpLimits = {
  /**
   * The maximum number of packet connections in each direction. `maxStreams` limits the streams.
   */
  connections: 4_096,
  /** The memory for partly received frames. Beyond it, the largest frame is dropped. */
  receivingBytes: 64 * 1024 * 1024,
  /**
   * How many packets may be queued for one peer. Further packets are lost, and counted as ENOBUFS.
   */
  queuedPackets: 1_024,
  /** How many bytes may be queued for one peer. Further packets are lost. */
  queuedBytesPerPeer: 24 * 1024 * 1024,
  /** How many bytes may be queued for all peers together. Further packets are lost. */
  queuedBytes: 128 * 1024 * 1024,
  /** The timeout for a handshake, or for sending or receiving one frame. */
  frameSeconds: 10,
  /**
   * The age at which we replace a connection that carries packets. After a partition, TCP's backoff
   * could otherwise keep the old connection silent for minutes. A new connection also picks up
   * renewed certificates.
   */
  reuseSeconds: 30,
  /** How long closing waits for queued packets, which may include our leave message. */
  flushMs: 1_000,
} as const
