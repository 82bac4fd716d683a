/**
 * Whether an error's message says that a file could not be opened for lack of file descriptors, so
 * that the disk is not at fault. LevelDB's errors have the system's words, but not its code.
 */
export function lacksDescriptors(message: string): boolean {
  return /too many open files|no file descriptors|E[MN]FILE/i.test(message)
}
