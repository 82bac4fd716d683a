import { readFileSync } from 'node:fs'

/** A process's memory as Linux reports it: resident now, its own part of that, or the peak. */
export function memoryMiB(
  { pid }: { readonly pid?: number | undefined },
  field: 'VmRSS' | 'RssAnon' | 'VmHWM',
): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  return Number.parseInt(status.split(`${field}:`)[1], 10) / 1_024
}
