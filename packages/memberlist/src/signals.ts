/**
 * Aborts the controller when one of the signals does, until the returned function is called. Up to
 * Node 22, a signal keeps a record of every `AbortSignal.any` that was ever made of it.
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
  for (const signal of signals) signal?.addEventListener('abort', abort)
  return () => {
    for (const signal of signals) signal?.removeEventListener('abort', abort)
  }
}
