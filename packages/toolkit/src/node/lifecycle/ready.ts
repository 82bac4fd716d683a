import { shown } from '@hearsay/memberlist/internal'
import { calls } from '../../common/calls.generated.ts'
import { checkTiming } from '../../common/checks.ts'
import { HearsayError } from '../../common/errors.ts'
import type { ClusterNode } from '../node.ts'

export interface ReadyOptions {
  /** The number of processes to wait for, including this one. */
  readonly members: number
  /** How long to wait for that many processes. Default 30,000. */
  readonly timeoutMs?: number | undefined
}

/** Waits until enough processes have joined. @throws HearsayError ERR_TIMEOUT, ERR_CLOSED, ERR_CONFIG */
export async function untilReady(node: ClusterNode, options: ReadyOptions): Promise<void> {
  const copy = calls.copy('Cluster.ready', options)
  const { members, timeoutMs = 30_000 } = copy
  node.checkOpen('it cannot wait for other processes')
  checkTiming('ready', copy)
  if (!(members > 0)) {
    throw new HearsayError(
      'ERR_CONFIG',
      `ready needs a number of processes, as in ready({ members: 3 }), not ${shown(members)}`,
    )
  }
  const isReached = (): boolean => node.phase !== 'joining' && node.view.joined.length >= members
  const isOver = (): boolean => isReached() || node.phase === 'leaving'
  await node.keepAlive.during(node.changed.until(isOver, timeoutMs))
  if (isReached()) return
  const count = `${node.view.joined.length} of ${members} processes have joined`
  throw isOver()
    ? new HearsayError('ERR_CLOSED', `${count}. This process has left the cluster.`)
    : new HearsayError('ERR_TIMEOUT', `${count} after ${timeoutMs} ms. The search goes on.`)
}
