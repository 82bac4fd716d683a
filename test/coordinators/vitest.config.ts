import { defineConfig } from 'vitest/config'
import unitTests from '../../vitest.config.ts'

// These need real servers and a network namespace: node scripts/check.mjs coordinators
export default defineConfig({
  resolve: { ...unitTests.resolve },
  test: {
    include: ['test/coordinators/*.suite.ts'],
    testTimeout: 180_000,
    hookTimeout: 300_000,
    expect: { poll: { timeout: 90_000, interval: 100 } },
    maxWorkers: 2,
  },
})
