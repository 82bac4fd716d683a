/**
 * The first working release of each library whose earlier releases are known to be broken. No
 * release is refused for being new or untested, because most releases keep what an adapter uses.
 */
export const firstWorking = {
  // Nest 10 loses the module's options if they are getters of a class.
  '@nestjs/core': '11',
  // Version 5 does not pass the limit to the storage.
  '@nestjs/throttler': '6',
  // Earlier releases have no `cache.tags`.
  cacheable: '2.5',
  // Earlier releases ignore the option `sync`.
  crossws: '0.4.7',
  // Version 5 has another interface for stores.
  'express-rate-limit': '6',
  // Earlier releases ignore the setting `cacheHandler`.
  next: '14.1',
  // Earlier releases have no run coordinators.
  'node-cron': '4.4',
  // Version 2.5.4 goes on counting a server that has closed.
  'socket.io-adapter': '2.5.5',
} as const

export type Host = keyof typeof firstWorking

/** Compares only as many parts as the bound has. A prerelease counts as its release. */
export function isBroken(host: Host, version: string): boolean {
  const parts = version.split('.')
  const differences = firstWorking[host]
    .split('.')
    .map((part, index) => Number.parseInt(parts.at(index) ?? '', 10) - Number(part))
  return (differences.find((difference) => difference !== 0) ?? 0) < 0
}
