/**
 * Repeats a task until the signal aborts. Runs never overlap.
 * @param everyMs returns the pause before the next run
 */
export function repeat(
  task: (signal: AbortSignal) => Promise<void>,
  everyMs: () => number,
  signal: AbortSignal,
  onError: (error: unknown) => void,
): void {
  const run = async (): Promise<void> => {
    try {
      await task(signal)
    } catch (error) {
      if (!signal.aborted) onError(error)
    }
    if (!signal.aborted) setTimeout(() => void (signal.aborted || run()), everyMs())
  }
  void run()
}
