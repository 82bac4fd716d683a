// What some systems lack. A test that needs it is skipped there, and the run ends with the reason.
import { networkInterfaces } from 'node:os'
import { type TestContext, TestRunner } from 'vitest'

const { platform } = process
const isWine = platform === 'win32' && process.env.WINELOADER !== undefined
const hasIPv6 = Object.values(networkInterfaces())
  .flat()
  .some((each) => each?.address === '::1')

const obstacles = {
  '/proc': platform !== 'linux' && 'only Linux has /proc',
  '/dev/full': platform !== 'linux' && 'macOS and Windows have no /dev/full',
  '/dev/zero': platform === 'win32' && 'Windows has no /dev/zero',
  'abstract sockets': platform !== 'linux' && 'only Linux has abstract Unix sockets',
  checks: platform !== 'linux' && '`npm run check` needs Linux',
  'deleting open files': platform === 'win32' && 'Windows keeps a file that SQLite has open',
  'fast event loop': isWine && 'Wine is too slow for a time limit of the transport',
  fetch: isWine && "Wine refuses the keep-alive option of Node's fetch and WebSocket",
  'file modes': platform === 'win32' && 'Windows has no file modes',
  'half-closed requests':
    platform === 'win32' && 'on Windows, Node ends a half-closed HTTP connection at once',
  IPv6: !hasIPv6 && 'this machine has no ::1',
  'Linux routing': platform !== 'linux' && 'the test relies on how Linux picks a source address',
  'loopback addresses': platform === 'darwin' && 'macOS answers only at 127.0.0.1',
  'self-connection': platform === 'darwin' && 'macOS refuses to connect a TCP port to itself',
  shell: platform === 'win32' && 'Windows has no POSIX shell',
  signals: platform === 'win32' && 'Windows has no signals',
  'symbolic links': platform === 'win32' && 'Windows lets only some users create symbolic links',
  'TCP resets': isWine && 'Wine turns a TCP reset into an orderly end',
}

type Feature = keyof typeof obstacles

export const has = (feature: Feature): boolean => obstacles[feature] === false

/**
 * Skips the rest of the running test on a system without this feature.
 * @param test must be given by a test that runs concurrently with others
 */
export function needs(feature: Feature, test?: Pick<TestContext, 'skip'>): void {
  const reason = obstacles[feature]
  if (reason !== false) (test ?? TestRunner.getCurrentTest().context).skip(reason)
}
