// Helps to keep `npm test` quick. It only reports, since times depend on the machine and its load.

interface FileReport {
  readonly assertionResults: readonly { readonly fullName: string; readonly duration?: number }[]
}

const SHOWN_TESTS = 10

/** @param files the `testResults` of Vitest's JSON report */
export function printSlowest(files: readonly FileReport[]): void {
  const slowest = files
    .flatMap(({ assertionResults }) => assertionResults)
    .map(({ fullName, duration = 0 }) => ({ fullName, ms: Math.round(duration) }))
    .sort((one, other) => other.ms - one.ms)
    .slice(0, SHOWN_TESTS)
  console.log("The slowest tests, which `{ tags: 'slow' }` would take out of npm test:")
  for (const { fullName, ms } of slowest) console.log(`${String(ms).padStart(6)} ms  ${fullName}`)
}
