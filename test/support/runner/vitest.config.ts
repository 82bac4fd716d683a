// The suites on real processes, one project each: npm run suite -- [FILE] [-t NAME]
import { join } from 'node:path'
import { defineConfig } from 'vitest/config'
import { parseCLI } from 'vitest/node'
import { lockVersions } from '../../../scripts/check/versions.ts'
import { root } from '../agent.ts'
import { obstacle } from '../isolation.ts'
import { alias } from './alias.ts'
import { isolatedPool } from './pool.ts'
import { findSuites } from './suites.ts'

lockVersions()
const reason = await obstacle()
if (reason !== undefined) console.warn(`${reason} Suites run on this machine's network.`)

// Each project starts a Vite server. A check names its files in full, and so needs only one.
const { filter } = parseCLI(['vitest', ...process.argv.slice(2)], { allowUnknownOptions: true })
const suites = findSuites()
const named = suites.filter(
  ({ files }) => filter.length > 0 && filter.every((file) => files.includes(file)),
)

export default defineConfig({
  test: {
    root,
    reporters: ['verbose'],
    maxWorkers: reason === undefined ? 2 : 1,
    projects: (named.length > 0 ? named : suites).map(({ name, files }) => ({
      // Each project would otherwise evaluate this file again.
      extends: false,
      resolve: { alias },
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
