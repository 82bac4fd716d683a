import { isPrintable } from '../output/printable.ts'
import type { BytesJson } from './schemas.ts'

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Encodes bytes for JSON: as text if they are printable UTF-8, and otherwise as base64. */
export function bytesJson(bytes: Uint8Array): BytesJson {
  try {
    const text = strict.decode(bytes)
    if (isPrintable(text)) return { text }
  } catch {}
  return { base64: base64(bytes) }
}

export function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64')
}
