import { X509Certificate } from 'node:crypto'
import { isIPv6 } from 'node:net'
import tls, { type PeerCertificate } from 'node:tls'

/** Like Node's `checkServerIdentity`, which never matches an IPv6 address in 22.23 or 24.17. */
export function checkServerIdentity(host: string, certificate: PeerCertificate): Error | undefined {
  const [address] = host.split('%')
  if (isIPv6(address) && new X509Certificate(certificate.raw).checkIP(address)) return undefined
  return tls.checkServerIdentity(host, certificate)
}
