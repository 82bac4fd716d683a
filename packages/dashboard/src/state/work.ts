import { signal } from '@preact/signals'
import type { Overview } from '../api/types.ts'
import { client } from './session.ts'

/** The rows of each list. The processes do the search, so it also finds the others. */
export const workRows = 100

export const workSearch = signal('')
/** Undefined until the first read. We only read while somebody looks, because it asks all members. */
export const overview = signal<Overview | undefined>(undefined)

export async function pollWork(signal: AbortSignal): Promise<void> {
  const query = new URLSearchParams({ limit: String(workRows), search: workSearch.value.trim() })
  overview.value = await client.json<Overview>(`v1/overview?${query.toString()}`, { signal })
}
