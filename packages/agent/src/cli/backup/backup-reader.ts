import { createReadStream, statSync } from 'node:fs'
import { addAbortSignal, Readable } from 'node:stream'
import { finished } from 'node:stream/promises'
import { type Coverage, entryLines } from '../../contract/export-format.ts'
import type { ProcessIo } from '../../output/streams.ts'
import { fileFailure } from './common.ts'

/** Reads the entries of an export from a file or a pipe. */
export class BackupReader {
  /** Set once the last line has been read, unless the export is from before 0.17. */
  coverage: Coverage | undefined
  /** The number of entries that the latest pass has skipped, because they are not wanted. */
  others = 0
  private readonly file: string
  private readonly io: ProcessIo
  private readonly isWanted: (line: string) => boolean
  /** The bytes of a pipe that `check` has read. */
  private kept: Uint8Array[] | undefined
  private isChecked = false

  constructor(file: string, io: ProcessIo, isWanted: (line: string) => boolean) {
    this.file = file
    this.io = io
    this.isWanted = isWanted
  }

  /** @throws CommandFailure if the file does not exist */
  get isFile(): boolean {
    try {
      return this.file !== '-' && statSync(this.file).isFile()
    } catch (error) {
      throw fileFailure(error, this.file)
    }
  }

  /**
   * Validates the whole export, and shows its wanted lines to `visit`. A pipe is kept in memory, so
   * that `lines` can read it again.
   */
  async check(visit: (line: string) => void): Promise<void> {
    const kept = this.isFile ? undefined : []
    for await (const lines of this.lines(kept)) lines.forEach(visit)
    this.kept = kept
    this.isChecked = true
  }

  /** Yields the wanted lines in batches. @throws CommandFailure */
  async *lines(keep?: Uint8Array[]): AsyncGenerator<string[]> {
    const { file, io, isFile, kept } = this
    const open = () =>
      file === '-' ? io.stdin : createReadStream(file, { highWaterMark: 2 ** 19 })
    const input = addAbortSignal(io.interrupted, kept === undefined ? open() : Readable.from(kept))
    async function* chunks(): AsyncGenerator<Uint8Array> {
      for await (const chunk of input as AsyncIterable<Uint8Array>) {
        keep?.push(chunk)
        yield chunk
      }
    }
    const onCoverage = (coverage: Coverage): void => {
      this.coverage = coverage
    }
    this.others = 0
    try {
      for await (const lines of entryLines(chunks(), this.isChecked, onCoverage)) {
        const wanted = lines.filter(this.isWanted)
        this.others += lines.length - wanted.length
        yield wanted
      }
    } catch (error) {
      throw fileFailure(error, file)
    } finally {
      // After an error the file is still open, so close it. We do not wait for a pipe to close,
      // because a pending read from a pipe may never finish.
      if (isFile) await finished(input.destroy()).catch(() => undefined)
    }
  }
}
