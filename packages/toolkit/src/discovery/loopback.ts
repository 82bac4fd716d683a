import { isLoopback } from '@hearsay/input'
import { parseJoinAddress, shown } from '@hearsay/memberlist/internal'
import { HearsayError } from '../common/errors.ts'

/**
 * Without a gossip key, anybody who can reach a process can send it anything. Unless `insecure` is
 * set, a process without a key may therefore join and listen on only loopback addresses.
 * @throws HearsayError ERR_CONFIG
 */
export function checkLoopback(joined: readonly string[], bound: readonly string[] = []): void {
  const outside =
    joined.find((address) => !isLoopback(parseJoinAddress(address, 0).host)) ??
    bound.find((host) => !isLoopback(host))
  if (outside === undefined) return
  throw new HearsayError(
    'ERR_CONFIG',
    `${shown(outside)} is not a loopback address, and there is no gossip key: anybody who can reach this ` +
      'process could send it anything. Set HEARSAY_KEY to the same key everywhere (make one with: ' +
      'openssl rand -base64 32), or `insecure: true` on a network that only your processes can reach.',
  )
}
