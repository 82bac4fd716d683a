import type { Evidence } from '../evidence.ts'

/** The limit in `deploy/kubernetes/`. */
const MOST_BYTES = 512 * 1_024 * 1_024

export function memoryBounded({ peaks }: Evidence): string[] {
  return [...peaks]
    .filter(([, bytes]) => bytes > MOST_BYTES)
    .map(([member, bytes]) => {
      const megabytes = Math.round(bytes / 1_024 / 1_024)
      return `${member} took ${megabytes} MiB of memory; the manifests give it 512`
    })
}
