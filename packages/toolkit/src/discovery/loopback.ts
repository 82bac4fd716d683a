import { shown } from '@hearsay/memberlist'
import { HearsayError } from '../common/errors.ts'

/** Whether a host, with or without a port, can only be this machine. */
export function isLoopback(address: string): boolean {
  return /^(?:127\.|localhost(?::|$)|\[?::1\]?(?::\d+)?$)/.test(address)
}

/**
 * Without a key, anybody who can reach a process can send it anything.
 * @throws HearsayError ERR_CONFIG
 */
export function checkLoopback(addresses: readonly string[]): void {
  const outside = addresses.find((address) => !isLoopback(address))
  if (outside === undefined) return
  throw new HearsayError(
    'ERR_CONFIG',
    `${shown(outside)} is no loopback address, and there is no gossip key: anybody who can reach this ` +
      'process could send it anything. Set HEARSAY_KEY to the same key everywhere (make one with: ' +
      'openssl rand -base64 32), or `insecure: true` on a network that only your processes can reach.',
  )
}
