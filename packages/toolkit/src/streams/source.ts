import { detached } from '@hearsay/memberlist/internal'
import type { Slices } from '../node/load/slices.ts'

/**
 * Iterates over a producer's chunks, and asks the source to close as soon as the signal aborts. A
 * plain loop would first wait for the next chunk, which may never come. The iteration also yields
 * to the event loop whenever the application's time slice is used up.
 * @throws TypeError
 */
export function chunksOf(
  source: unknown,
  signal: AbortSignal,
  slices: Slices,
): AsyncIterable<unknown> {
  const iterator = iteratorOf(source)
  let closing: Promise<IteratorResult<unknown>> | undefined
  const close = (): Promise<IteratorResult<unknown>> => {
    closing ??= Promise.resolve()
      .then(() => iterator.return?.())
      .then(() => END)
    return closing
  }
  // Ignore errors from closing, because the stream has already ended and no reader could receive
  // them.
  const abort = (): void => void detached(close).catch(() => undefined)
  if (signal.aborted) abort()
  else signal.addEventListener('abort', abort)
  const next = async (): Promise<IteratorResult<unknown>> =>
    await slices.call(() => (signal.aborted ? END : iterator.next()))
  return { [Symbol.asyncIterator]: () => ({ next, return: close }) }
}

interface NodeStream {
  readonly pipe: unknown
  destroy(): unknown
}

const END: IteratorResult<unknown> = { done: true, value: undefined }

/**
 * Returns an iterator over the source. For web and Node streams, its `return` closes the stream at
 * once. Their built-in iterators would delay `return` until the pending `next` has settled.
 */
function iteratorOf(source: unknown): AsyncIterator<unknown> {
  // Accept only objects. A string is iterable too, but would be sent one character at a time.
  const given = (typeof source === 'object' && source !== null ? source : {}) as Partial<
    ReadableStream & NodeStream & Iterable<unknown>
  >
  const open = given[Symbol.asyncIterator]
  if (typeof given.getReader === 'function') {
    const reader = given.getReader()
    return { next: () => reader.read(), return: () => reader.cancel().then(() => END) }
  }
  if (typeof open === 'function') {
    const iterator: AsyncIterator<unknown> = Reflect.apply(open, given, [])
    if (typeof given.pipe !== 'function' || typeof given.destroy !== 'function') return iterator
    const destroy = (): Promise<IteratorResult<unknown>> => {
      given.destroy?.()
      return Promise.resolve(END)
    }
    return { next: () => iterator.next(), return: destroy }
  }
  if (typeof given[Symbol.iterator] === 'function') return fromSync(given as Iterable<unknown>)
  throw new TypeError('A producer must return an iterable of chunks, as an async generator does.')
}

async function* fromSync(chunks: Iterable<unknown>): AsyncGenerator {
  for (const chunk of chunks) yield await chunk
}
