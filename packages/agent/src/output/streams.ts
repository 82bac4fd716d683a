import type { Readable } from 'node:stream'

/** The part of stdout's and stderr's interface that the program uses. Tests pass a fake. */
export interface Sink {
  readonly isTTY?: boolean | undefined
  readonly columns?: number | undefined
  readonly rows?: number | undefined
  readonly writableLength: number
  write(text: string | Uint8Array, done?: (error?: Error | null) => void): boolean
  on(event: 'error' | 'resize', listener: (error: Error) => void): unknown
  off(event: 'error' | 'resize', listener: (error: Error) => void): unknown
}

/**
 * Returns the terminal's size. A terminal without a size, as in some containers, reports 0, which
 * becomes undefined here.
 */
export function sizeOf({ columns, rows }: Sink) {
  return { columns: columns || undefined, rows: rows || undefined }
}

export interface ProcessIo {
  readonly stdin: Readable & {
    readonly isTTY?: boolean | undefined
    setRawMode?(isRaw: boolean): unknown
  }
  readonly stdout: Sink
  readonly stderr: Sink
  readonly environment: Readonly<Record<string, string | undefined>>
  /**
   * Aborts at the first SIGINT, SIGTERM or SIGHUP, so that the command can stop gracefully. A
   * closed IPC channel counts as SIGTERM.
   */
  readonly interrupted: AbortSignal
}

/**
 * Waits until all earlier writes have been flushed or have failed. If `timeoutMs` is set, it waits
 * at most that long.
 */
export function flushed(sink: Sink, timeoutMs: number | undefined): Promise<void> {
  return new Promise((resolve) => {
    const timer = timeoutMs === undefined ? undefined : setTimeout(resolve, timeoutMs)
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

/**
 * Yields the bytes in chunks of at most `partBytes`, for piping into a stream.
 * @param moved is called for each chunk, with its size and the number of bytes so far
 */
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
