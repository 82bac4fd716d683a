import { BroadcastChannel, threadId } from 'node:worker_threads'
import type { Logger } from '../config/settings.ts'

/**
 * Warns once if another thread of this process joins the same application. Threads share no
 * memory, so each becomes a member of its own. Returns a function that stops watching.
 */
export function watchOtherThreads(app: string, logger: Logger): () => void {
  const channel = new BroadcastChannel(`hearsay:threads:${app}`)
  let hasWarned = false
  channel.onmessage = (event) => {
    if (hasWarned || (event as { readonly data: unknown }).data === threadId) return
    hasWarned = true
    // Reply, because the other thread may have started later and missed our first message.
    channel.postMessage(threadId)
    logger.warn(
      `Another thread of this process has also joined "${app}". Each thread counts as a process, ` +
        'also for `minimum`, although they fail together. Call joinCluster in one thread only.',
    )
  }
  channel.unref()
  channel.postMessage(threadId)
  return () => channel.close()
}
