/**
 * Whether this process is a Next.js server, which handles signals itself: it finishes its requests
 * and `after` callbacks, and then calls `process.exit`. It offers no shutdown hook, and does not
 * expose its HTTP server.
 */
export function nextOwnsExit(): boolean {
  return process.title.startsWith('next-server') && !process.env['NEXT_MANUAL_SIG_HANDLE']
}

/**
 * Replaces `process.exit` with a function that calls `prepare` and returns. The process then exits
 * once `prepare` has finished.
 * @returns a function that exits immediately
 */
export function deferExit(prepare: () => Promise<unknown>): (code: number) => void {
  const exit = process.exit.bind(process)
  const exitNow: typeof exit = (...code) => {
    process.exit = exit
    return exit(...code)
  }
  let isExiting = false
  process.exit = ((...code) => {
    if (isExiting) return
    isExiting = true
    // Set the exit code now, because Node may run out of work and exit before `prepare` finishes.
    process.exitCode = code[0] ?? process.exitCode
    void prepare().finally(() => exitNow(...code))
  }) as typeof exit
  return exitNow
}
