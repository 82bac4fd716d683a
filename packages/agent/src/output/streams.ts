import type { Readable } from 'node:stream'

/** The part of stdout and stderr that is used. Tests give their own. */
export interface Sink {
  readonly isTTY?: boolean | undefined
  readonly columns?: number | undefined
  readonly rows?: number | undefined
  readonly writableLength: number
  write(text: string | Uint8Array, done?: (error?: Error | null) => void): boolean
  on(event: 'error' | 'resize', listener: (error: Error) => void): unknown
  off(event: 'error' | 'resize', listener: (error: Error) => void): unknown
}

/** What the terminal has room for; a terminal without a size, as a container may have, says 0. */
export function sizeOf({ columns, rows }: Sink) {
  return { columns: columns || undefined, rows: rows || undefined }
}

export interface Surroundings {
  readonly stdin: Readable & {
    readonly isTTY?: boolean | undefined
    setRawMode?(isRaw: boolean): unknown
  }
  readonly stdout: Sink
  readonly stderr: Sink
  readonly environment: Readonly<Record<string, string | undefined>>
  /** Fires at the first SIGINT or SIGTERM; commands that can, end in good order then. */
  readonly interrupted: AbortSignal
}

/** Waits until everything written has gone out or failed: so long, or for a slow reader as long as it takes. */
export function flushed(sink: Sink, patienceMs: number | undefined): Promise<void> {
  return new Promise((resolve) => {
    const timer = patienceMs === undefined ? undefined : setTimeout(resolve, patienceMs)
    sink.write('', () => {
      clearTimeout(timer)
      resolve()
    })
  })
}

export function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve()
    else signal.addEventListener('abort', () => resolve(), { once: true })
  })
}

/** Bytes for a stream that takes them one part after the other. @param moved gets the progress */
export function* partsOf(
  bytes: Uint8Array,
  partBytes: number,
  moved: (partBytes: number, allBytes: number) => void,
): Generator<Uint8Array> {
  for (let offset = 0; offset < bytes.length; offset += partBytes) {
    const part = bytes.subarray(offset, offset + partBytes)
    moved(part.length, offset + part.length)
    yield part
  }
}
