import { join } from 'node:path'
import type { TlsOptions } from '@hearsay/memberlist/transport'

/** The files in a folder that is laid out like a mounted Kubernetes TLS secret. */
export function tlsFiles(folder: string | undefined): TlsOptions | undefined {
  if (folder === undefined) return undefined
  return {
    certFile: join(folder, 'tls.crt'),
    keyFile: join(folder, 'tls.key'),
    caFile: join(folder, 'ca.crt'),
  }
}
