import { onAbort } from './on-abort.ts'

/**
 * Aborts the controller when any of the signals fires, until the returned function is called. This
 * replaces `AbortSignal.any`, which leaks memory on long-lived signals up to Node 22.
 */
export function follow(
  controller: AbortController,
  signals: readonly (AbortSignal | undefined)[],
): () => void {
  const abort = (): void => {
    const first = signals.find((signal) => signal?.aborted)
    if (first !== undefined) controller.abort(first.reason)
  }
  abort()
  const stops = signals.map((signal) => onAbort(signal, abort))
  return () => {
    for (const stop of stops) stop()
  }
}
