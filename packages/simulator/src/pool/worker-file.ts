/**
 * Returns the URL of a worker script relative to the calling module. The script has the caller's
 * extension: `.ts` in the source, or that of the built file.
 */
export function workerFile(path: string, from: string): URL {
  return new URL(`${path}${from.slice(from.lastIndexOf('.'))}`, from)
}
