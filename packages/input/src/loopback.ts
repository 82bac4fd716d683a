/**
 * Whether a host, with or without a port, is a loopback address. `localhost` is the only host name
 * that is accepted, because any other name would need a DNS lookup.
 */
export function isLoopback(address: string): boolean {
  return /^(?:127(?:\.\d+){1,3}|localhost|\[?::1\]?)(?::\d+)?$/.test(address)
}
