import { availableParallelism } from 'node:os'
import { defineConfig } from 'vitest/config'
import { parseCLI } from 'vitest/node'
import { alias } from './test/support/runner/alias.ts'
import { BriefReporter } from './test/support/runner/reporter.ts'
import { filesOf, tags, testsOf } from './test/support/runner/tags.ts'

/** What others left to be collected would count. */
const measuresMemory = ['packages/memberlist/test/core/memory.test.ts']

// `npm test` sets the mode, and runs the quick tier. But a file that is named runs whole.
const { filter, options } = parseCLI(['vitest', ...process.argv.slice(2)], {
  allowUnknownOptions: true,
})
const hasProject = options.project !== undefined
const isQuick = options.mode === 'quick' && filter.length === 0 && !hasProject
const select = isQuick || hasProject ? testsOf : filesOf

// Tests run on the sources, so that `npm test` needs no build.
export default defineConfig({
  resolve: { alias },
  test: {
    // Node's own loader imports the sources. It is faster than Vite but has no `vi.mock`.
    // Coverage goes through Vite, because Vitest counts more as covered with Node's loader.
    experimental: { viteModuleRunner: process.argv.includes('--coverage'), nodeLoader: false },
    execArgv: ['--import', new URL('scripts/typescript.mjs', import.meta.url).href],
    setupFiles: ['test/support/property-seed.ts', 'test/support/runner/warnings.ts'],
    reporters: [
      new BriefReporter(),
      ...(process.env.GITHUB_ACTIONS === 'true' ? ['github-actions'] : []),
    ],
    ...(isQuick && { project: ['together', 'alone'] }),
    tags,
    // Vitest would otherwise erase the calls that concurrent tests have recorded.
    clearMocks: false,
    // Many tests make a listener throw, which hearsay reports on stderr.
    silent: 'passed-only',
    coverage: {
      include: ['packages/*/src/**/*.{ts,tsx}'],
      reporter: ['text-summary', 'json-summary', 'html'],
      reportOnFailure: true,
    },
    testTimeout: 60_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 45_000 } },
    // Two cores would otherwise have one worker, and many tests wait for processes of their own.
    // The projects inherit this value, and would ignore the flag.
    maxWorkers: options.maxWorkers ?? Math.max(2, availableParallelism() - 1),
    projects: [
      {
        extends: true,
        test: {
          name: 'together',
          ...select('quick'),
          exclude: measuresMemory,
          // Most of what a file costs is loading what it tests: once for all of them. So each test
          // closes what it opens and undoes what it replaces.
          isolate: false,
        },
      },
      { extends: true, test: { name: 'alone', include: measuresMemory } },
      // CI runs these beside other suites, where a simulation can take many times as long as alone.
      {
        extends: true,
        test: {
          name: 'long',
          ...select('slow'),
          isolate: false,
          testTimeout: 120_000,
          // Simulated clusters collect less garbage with a larger young generation.
          execArgv: ['--max-semi-space-size=64'],
        },
      },
      {
        extends: true,
        test: {
          name: 'simulations',
          ...select('simulation'),
          isolate: false,
          testTimeout: 1_800_000,
          hookTimeout: 1_800_000,
        },
      },
    ],
  },
})
