import { computed, signal } from '@preact/signals'
import type { History } from '../api/types.ts'
import { mergeHistory } from '../logic/history.ts'
import { client } from './session.ts'

/** The agent's recent metrics, for the charts. Undefined until the first read. */
export const history = signal<History | undefined>(undefined)

const newest = computed(() => history.value?.columns.time.at(-1))

/**
 * Fetches the new rows of the metric history. It gets all rows on the first call and after the
 * agent has restarted.
 */
export async function pollHistory(signal: AbortSignal): Promise<void> {
  const since = newest.value
  const query = since === undefined ? '' : `?since=${since}`
  const more = await client.json<History>(`v1/history${query}`, { signal, timeoutMs: 5_000 })
  history.value = mergeHistory(history.value, more)
}
