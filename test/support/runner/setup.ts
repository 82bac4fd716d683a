import { aroundAll, aroundEach } from 'vitest'
import { withCleanup } from '../cleanup.ts'
import { measurePressure } from './pressure.ts'

// biome-ignore lint/correctness/noEmptyPattern: Vitest reads the fixtures from this pattern
aroundAll((runFile, {}, file) => withCleanup(runFile, () => file.result?.state === 'fail'))
aroundEach(async (runTest, { task }) => {
  const hasFailed = (): boolean => task.result?.state === 'fail'
  const pressure = measurePressure()
  await withCleanup(runTest, hasFailed)
  // Real members on a machine that has no time for them suspect each other, and rightly.
  const percent = Math.round(100 * pressure())
  if (hasFailed() && percent >= 0) console.log(`Processors were short ${percent} % of the time.`)
})
