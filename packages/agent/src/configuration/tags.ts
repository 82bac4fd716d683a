import { textFromBytes } from '@hearsay/memberlist'
import { decodeTags, type Tags } from '@hearsay/serf'
import { z } from 'zod'

const pairs = z.record(z.string(), z.string())

/**
 * Converts member metadata into Serf tags. A JSON object of strings, as `--meta` pairs produce,
 * gives one tag for each pair. Other metadata is decoded as Serf would decode it.
 */
export function tagsFromMetadata(meta: Uint8Array): Tags {
  try {
    return pairs.parse(JSON.parse(textFromBytes(meta)))
  } catch {
    return decodeTags(meta) ?? { role: textFromBytes(meta) }
  }
}
