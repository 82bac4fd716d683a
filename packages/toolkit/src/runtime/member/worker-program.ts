/**
 * What the member's thread runs: a file here. The built package has the text of the program instead,
 * so that an application can be bundled into one file.
 */
export function workerProgram(): URL | string {
  return new URL('./worker.js', import.meta.url)
}
