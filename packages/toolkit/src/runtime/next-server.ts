/**
 * Whether this is the server of Next.js, which handles signals itself: it finishes its requests and
 * `after` callbacks, and calls `process.exit`. It has no hook for that, and hides its HTTP server.
 */
export function nextOwnsExit(): boolean {
  return process.title.startsWith('next-server') && !process.env['NEXT_MANUAL_SIG_HANDLE']
}

/**
 * Makes `process.exit` return, and exit only after `prepare`.
 * @returns the function that exits at once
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
    // Node may run out of work first.
    process.exitCode = code[0] ?? process.exitCode
    void prepare().finally(() => exitNow(...code))
  }) as typeof exit
  return exitNow
}
