import { decodeText, readInputFile } from '@hearsay/input'
import { asUsage, CommandFailure, exitCodes, systemCode, usageFailure } from '../../failure.ts'

/**
 * Returns the options that make a request trust only the authorities in `--ca-file`.
 * @throws CommandFailure with exit code 2
 */
export async function trustOf(caFile: string | undefined): Promise<{ readonly ca?: string }> {
  if (caFile === undefined) return {}
  const bytes = asUsage(() => readInputFile(caFile))
  const { X509Certificate } = await import('node:crypto')
  try {
    // OpenSSL skips a PEM block that follows a byte order mark.
    const ca = decodeText(bytes, caFile).replaceAll('\uFEFF', '')
    // Node ignores a file without a certificate, and would then blame the agent's certificate.
    new X509Certificate(ca)
    return { ca }
  } catch {
    throw usageFailure(`The file of --ca-file, ${caFile}, has no certificate in PEM format.`)
  }
}

/** Explains why the agent's certificate was refused. Returns undefined for any other error. */
export function certificateFailure(
  error: Error,
  { http, caFile }: { readonly http: string; readonly caFile?: string | undefined },
): CommandFailure | undefined {
  const code = systemCode(error) ?? ''
  const { hostname, origin } = new URL(http)
  const failure = (why: string, hint: string) => {
    const text = `The certificate at ${origin} ${why}.`
    return new CommandFailure(exitCodes.unreachable, 'ERR_CERTIFICATE', text, hint)
  }
  if (code === 'CERT_HAS_EXPIRED') {
    return failure('has expired', 'Renew it. An agent takes up the new files without a restart.')
  }
  if (code === 'CERT_NOT_YET_VALID')
    return failure('is not valid yet', "Check this machine's clock.")
  if (code.endsWith('_ALTNAME_INVALID')) {
    return failure(`is not for ${hostname}`, 'Give --http one of the names in the certificate.')
  }
  if (!/^UNABLE_TO_|SELF_SIGNED|^CERT_SIGNATURE/.test(code)) return undefined
  const signer =
    caFile === undefined ? 'an authority that Node trusts' : `an authority in ${caFile}`
  return failure(
    `is not signed by ${signer}`,
    "Give the root certificate with --ca-file. The agent's --http-tls-cert must include any intermediate certificates.",
  )
}
