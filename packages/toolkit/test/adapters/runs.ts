/** How many random sequences a test tries. CI's suite of host versions multiplies it. */
export function runs(quick: number): { numRuns: number } {
  return { numRuns: quick * Number(process.env['DIFFERENTIAL_FACTOR'] ?? 1) }
}
