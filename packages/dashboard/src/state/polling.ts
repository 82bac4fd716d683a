import { type ReadonlySignal, useSignal, useSignalEffect } from '@preact/signals'
import { isLive } from './connection.ts'
import { repeat } from './repeat.ts'

const pollMs = 2_000

/**
 * Calls `read` repeatedly while the component is mounted and the page is connected. If `read` uses
 * a Preact signal before its first `await`, a change of that signal restarts the polling. Returns
 * the error of the last attempt, if it failed.
 */
export function usePolling(
  read: (signal: AbortSignal) => Promise<unknown>,
  pauseMs = () => pollMs,
): ReadonlySignal<unknown> {
  const problem = useSignal<unknown>(undefined)
  useSignalEffect(() => {
    if (!isLive.value) return undefined
    const looking = new AbortController()
    const attempt = async (signal: AbortSignal): Promise<void> => {
      await read(signal)
      problem.value = undefined
    }
    const failed = (error: unknown): void => {
      problem.value = error
    }
    repeat(attempt, pauseMs, looking.signal, failed)
    return () => looking.abort()
  })
  return problem
}
