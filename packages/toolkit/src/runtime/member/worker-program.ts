/**
 * Returns the program of the member's thread. In the sources this is a file URL. The built package
 * returns the program's text instead, so that an application can be bundled into one file.
 */
export function workerProgram(): URL | string {
  return new URL('./worker.js', import.meta.url)
}
