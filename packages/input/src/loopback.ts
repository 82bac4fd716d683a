/** Whether a host, with or without a port, can only be this machine. Names need DNS, so only `localhost` counts. */
export function isLoopback(address: string): boolean {
  return /^(?:127(?:\.\d+){1,3}|localhost|\[?::1\]?)(?::\d+)?$/.test(address)
}
