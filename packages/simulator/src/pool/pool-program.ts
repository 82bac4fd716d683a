import { workerFile } from './worker-file.ts'

/**
 * Returns the program of the threads that run simulations, which is the file beside this one. The
 * executable's build replaces this module with one that returns a program's text.
 */
export function poolProgram(): URL | string {
  return workerFile('./worker', import.meta.url)
}
