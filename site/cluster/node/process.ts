import { crc32 } from './zlib.ts'

/** The packages load some of Node's modules at their first use. The simulation needs only zlib. */
export function getBuiltinModule(name: string): { crc32: typeof crc32 } {
  if (name !== 'node:zlib') throw new Error(`No browser has ${name}.`)
  return { crc32 }
}
