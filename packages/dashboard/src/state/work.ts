import { signal } from '@preact/signals'
import type { Overview } from '../api/types.ts'
import { client } from './session.ts'

/**
 * The maximum number of rows in each list of the Work view. The application's processes apply the
 * user's search before this limit, so a search can find any row.
 */
export const workRows = 100

export const workSearch = signal('')
/**
 * The latest data for the Work view, or undefined before the first read. It is read only while the
 * view is open, because each read queries all members.
 */
export const overview = signal<Overview | undefined>(undefined)

export async function pollWork(signal: AbortSignal): Promise<void> {
  const query = new URLSearchParams({ limit: String(workRows), search: workSearch.value.trim() })
  overview.value = await client.json<Overview>(`v1/overview?${query.toString()}`, { signal })
}
