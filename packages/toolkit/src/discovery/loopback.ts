// Without a gossip key, anybody who can reach a process can send it anything. Unless `insecure` is
// set, a process without a key may therefore listen on and join only loopback addresses.
import { isLoopback } from '@hearsay/input'
import { shown } from '@hearsay/memberlist/internal'
import { HearsayError } from '../common/errors.ts'

/**
 * Rejects addresses that are not loopback addresses, with one exception. Earlier releases accepted
 * any host name that starts with "127.", such as `127.0.0.1.example.net`. Such names are returned
 * instead of rejected, so that `confirmLoopback` can check what they resolve to.
 * @throws HearsayError ERR_CONFIG
 */
export function checkLoopback(addresses: readonly string[]): string[] {
  const others = addresses.filter((address) => !isLoopback(address))
  const outside = others.find((address) => !address.startsWith('127.'))
  if (outside !== undefined) throw needsKey(outside)
  return others
}

/** @throws HearsayError ERR_CONFIG unless each name resolves to loopback addresses only */
export async function confirmLoopback(addresses: readonly string[]): Promise<void> {
  for (const address of addresses) {
    const { lookup } = await import('node:dns/promises')
    const host = address.replace(/^.*\/|:\d+$/g, '')
    const found = await lookup(host, { all: true }).catch(() => undefined)
    if (!found?.every((each) => isLoopback(each.address))) throw needsKey(address)
  }
}

function needsKey(address: string): HearsayError {
  return new HearsayError(
    'ERR_CONFIG',
    `${shown(address)} is not a loopback address, and there is no gossip key: anybody who can reach this ` +
      'process could send it anything. Set HEARSAY_KEY to the same key everywhere (make one with: ' +
      'openssl rand -base64 32), or `insecure: true` on a network that only your processes can reach.',
  )
}
