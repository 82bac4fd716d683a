import type { Storage } from '@hearsay/kv'
import type { Durations } from './durations.ts'

/** Records how long each batch takes to become durable, or to fail. */
export function timeSyncs(storage: Pick<Storage, 'write'>, durations: Durations): void {
  const write = storage.write.bind(storage)
  storage.write = (batch) => {
    const startedAt = performance.now()
    const record = () => durations.observe(performance.now() - startedAt)
    const writing = write(batch)
    writing.then(record, record)
    return writing
  }
}
