/**
 * What the member's thread runs: a file here. The built package has a `data:` URL with the program
 * itself, so that an application can be bundled into one file.
 */
export function workerProgram(): URL {
  return new URL('./worker.js', import.meta.url)
}

/** From the sources, the thread needs the flags of this process, since one of them loads TypeScript. */
export const isSource = import.meta.url.endsWith('.ts')
