import { aroundAll, aroundEach } from 'vitest'
import { withCleanup } from '../cleanup.ts'

// biome-ignore lint/correctness/noEmptyPattern: Vitest reads the fixtures from this pattern
aroundAll((runFile, {}, file) => withCleanup(runFile, () => file.result?.state === 'fail'))
aroundEach((runTest, { task }) => withCleanup(runTest, () => task.result?.state === 'fail'))
