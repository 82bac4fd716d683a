/** Formats an IP address. An IPv4-mapped address is written as IPv4, and IPv6 follows RFC 5952. */
export function hostFromBytes(bytes: Uint8Array, start = 0, end = bytes.length): string {
  const length = end - start
  if (length === 4) return ipv4Text(bytes, start)
  if (length !== 16) return ''
  return isMapped(bytes, start) ? ipv4Text(bytes, start + 12) : ipv6Text(bytes, start)
}

export function isMapped(bytes: Uint8Array, start = 0): boolean {
  for (let index = 0; index < 10; index++) if (bytes[start + index] !== 0) return false
  return bytes[start + 10] === 0xff && bytes[start + 11] === 0xff
}

function ipv4Text(bytes: Uint8Array, at: number): string {
  // `join` produces a flat string, which takes less memory per member than a concatenation.
  return [bytes[at], bytes[at + 1], bytes[at + 2], bytes[at + 3]].join('.')
}

function ipv6Text(bytes: Uint8Array, start: number): string {
  const groups: string[] = []
  for (let index = start; index < start + 16; index += 2) {
    groups.push(((bytes[index] << 8) | bytes[index + 1]).toString(16))
  }
  return canonicalIpv6(groups.join(':'))
}

/**
 * Formats an IPv6 address with `URL`, which follows RFC 5952 but never uses dotted IPv4 notation.
 */
function canonicalIpv6(host: string): string {
  return new URL(`http://[${host}]`).hostname.slice(1, -1)
}

/**
 * Parses an IP address into 4 or 16 bytes. Returns undefined if it is invalid or has a zone
 * (`%eth0`).
 */
export function bytesFromHost(host: string): Uint8Array | undefined {
  return host.includes(':') ? ipv6Bytes(host) : ipv4Bytes(host)
}

function ipv4Bytes(host: string): Uint8Array | undefined {
  const parts = host.split('.')
  if (parts.length !== 4) return undefined
  const bytes = new Uint8Array(4)
  for (let index = 0; index < 4; index++) {
    if (!/^(0|[1-9][0-9]{0,2})$/.test(parts[index])) return undefined
    const value = Number(parts[index])
    if (value > 255) return undefined
    bytes[index] = value
  }
  return bytes
}

function ipv6Bytes(host: string): Uint8Array | undefined {
  if (!/^[\da-f:.]+$/i.test(host) || !URL.canParse(`http://[${host}]`)) return undefined
  const [head, tail = []] = canonicalIpv6(host)
    .split('::')
    .map((half) => half.split(':').filter((group) => group !== ''))
  const zeros = new Array<string>(8 - head.length - tail.length).fill('0')
  const groups = [...head, ...zeros, ...tail].map((group) => Number.parseInt(group, 16))
  return Uint8Array.from(groups.flatMap((group) => [group >> 8, group & 0xff]))
}
