export interface Chunk {
  readonly fileName: string
  readonly code: string
  /** The paths of the source files that the chunk was made from. */
  readonly moduleIds: readonly string[]
}

export function bundleCommand(replaced: Readonly<Record<string, string>>): Promise<Chunk[]>
