// Each suite file runs in namespaces of its own for network, mounts, IPC and processes. So any port
// is free, and when the file ends, for whatever reason, the kernel removes all that it made.
import { spawnSync } from 'node:child_process'
import { find, install, missing } from '../../scripts/testing/debian.mjs'

const TOOLS = ['ip', 'nft', 'unshare', 'setpriv']

/** The Unix socket at which the runner takes commands from an isolated suite. */
export const OUTSIDE = process.env.SUITE_OUTSIDE
export const isIsolated = OUTSIDE !== undefined

/** Flags of `unshare`. In a user namespace, the real root could no longer enter another user's home. */
export const ownRoot = process.getuid?.() === 0 ? [] : ['--map-root-user']
/** Stands before a command to run it in new namespaces, which end with the caller. */
export const enter = [
  ...['setpriv', '--pdeathsig', 'KILL', 'unshare', ...ownRoot],
  ...['--net', '--mount', '--ipc', '--pid', '--fork', '--kill-child', '--mount-proc'],
]

/** Why no namespaces can be made here, after an attempt to install the tools; or undefined. */
export async function obstacle(): Promise<string | undefined> {
  if (process.platform !== 'linux') return 'Network namespaces need Linux.'
  await install(...TOOLS)
  const absent = TOOLS.find((tool) => find(tool) === undefined)
  if (absent !== undefined) return String(missing(absent))
  const [command, ...flags] = enter
  const { status, stderr } = spawnSync(command, [...flags, 'true'], { encoding: 'utf8' })
  return status === 0 ? undefined : `No namespaces can be made here: ${stderr.trim()}`
}
