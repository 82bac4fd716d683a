// Tolerant parsers for input that people write by hand: environment variables, files and text.

export { readInputFile, readJsonFile } from './file.ts'
export { parseJsonInput } from './json.ts'
export { decodeKey, KEY_LENGTHS } from './key.ts'
export { isLoopback } from './loopback.ts'
export { isPrintable, printable, printableWithStack, unprintable } from './printable.ts'
export { decodeText, TextReader } from './text.ts'
export {
  cleanEnvironment,
  cleanJoinAddress,
  isEmptyList,
  isServiceLink,
  splitList,
  splitPairs,
  withoutScheme,
} from './variables.ts'
