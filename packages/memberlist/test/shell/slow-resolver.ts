import type { Resolver } from '../../src/index.ts'

/** Resolves each name in the table after its delay, and never answers for any other name. */
export function slowResolver(table: Record<string, [host: string, delayMs: number]>): Resolver {
  return {
    addresses: (name) =>
      new Promise((resolve) => {
        if (name in table) setTimeout(resolve, table[name][1], [table[name][0]])
      }),
    services: async () => [],
  }
}
