import { textFromBytes } from '@hearsay/memberlist'
import { decodeTags, type Tags } from '@hearsay/serf'
import { z } from 'zod'

const pairs = z.record(z.string(), z.string())

/** The pairs of `--meta` are a JSON object, and become tags. Anything else is read as Serf reads it. */
export function tagsFromMetadata(meta: Uint8Array): Tags {
  try {
    return pairs.parse(JSON.parse(textFromBytes(meta)))
  } catch {
    return decodeTags(meta) ?? { role: textFromBytes(meta) }
  }
}
