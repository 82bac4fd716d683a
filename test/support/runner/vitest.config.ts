// The suites on real processes, one project each: npm run suite -- [FILE] [-t NAME]
import { join } from 'node:path'
import { defineConfig } from 'vitest/config'
import { lockVersions } from '../../../scripts/check/versions.ts'
import unitTests from '../../../vitest.config.ts'
import { root } from '../agent.ts'
import { obstacle } from '../isolation.ts'
import { isolatedPool } from './pool.ts'
import { findSuites } from './suites.ts'

lockVersions()
const reason = await obstacle()
if (reason !== undefined) console.warn(`${reason} Suites run on this machine's network.`)

export default defineConfig({
  test: {
    root,
    reporters: ['verbose'],
    maxWorkers: reason === undefined ? 2 : 1,
    projects: findSuites().map(({ name, files }) => ({
      // Each project would otherwise evaluate this file again.
      extends: false,
      resolve: { ...unitTests.resolve },
      test: {
        name,
        root,
        include: [...files],
        pool: reason === undefined ? isolatedPool : 'forks',
        // These suites open a storage from the sources, and its thread must load TypeScript too.
        execArgv: name === 'store' ? ['--import', join(root, 'scripts/typescript.mjs')] : [],
        setupFiles: ['test/support/runner/setup.ts'],
        // Generous, so that a busy machine fails no test.
        testTimeout: 1_200_000,
        hookTimeout: 600_000,
        expect: { poll: { timeout: 90_000, interval: 100 } },
        maxConcurrency: 4,
        // Vitest would otherwise erase the calls that concurrent tests have recorded.
        clearMocks: false,
      },
    })),
  },
})
