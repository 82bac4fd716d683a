import { colorChoices } from '../output/color.ts'
import { type Format, formats } from '../output/output.ts'
import { addressText, readAddress } from './address.ts'
import { readDuration } from './duration.ts'
import { choice, defaulted, type Flags, oneOf, repeated, single } from './flag.ts'
import { readPath } from './path.ts'
import { Refusal } from './refusal.ts'
import type { Resolved } from './resolve.ts'

export const commonFlags = {
  config: repeated(
    'FILE',
    'configuration file (JSON); a later file, the environment and flags override it',
    readPath,
    { partsOf: (text) => [text] },
  ),
  output: single<Format>('FORMAT', 'how data is written to stdout', oneOf(formats), {
    short: 'o',
    choices: formats,
    defaultText: 'table on a terminal, else json or ndjson',
  }),
  color: choice('WHEN', 'when to use colour; NO_COLOR works too', colorChoices, 'auto'),
}

export const clientFlags = {
  ...commonFlags,
  http: defaulted(
    'ADDR',
    "the agent's HTTP address, HOST:PORT or a URL",
    readBaseUrl,
    '127.0.0.1:4001',
  ),
  token: single('T', "the agent's bearer token; prefer HEARSAY_TOKEN", readToken, {
    secret: true,
  }),
  caFile: single(
    'FILE',
    "PEM certificates of the CAs that may sign the agent's certificate. With it, HOST:PORT means https://",
    readPath,
  ),
  timeout: timeoutFlag('30s'),
}

export function timeoutFlag(initially: string) {
  return defaulted('TIME', 'how long to wait for an answer', readDuration(1, 3_600_000), initially)
}

const urlTakes = 'HOST:PORT or an http:// or https:// URL'

/** Parses the client's `--http` value into the agent's base URL, without a trailing slash. */
export function readBaseUrl(text: string): string {
  if (/^https?:\/\//i.test(text)) {
    if (!URL.canParse(text)) throw new Refusal(urlTakes)
    const url = new URL(text)
    if (url.search !== '' || url.hash !== '') throw new Refusal(urlTakes)
    url.hostname = { '0.0.0.0': '127.0.0.1', '[::]': '[::1]' }[url.hostname] ?? url.hostname
    return `${url.origin}${url.pathname.replace(/\/+$/, '')}`
  }
  const { host, port = 4001 } = readAddress(text)
  if (port === 0) throw new Refusal(urlTakes)
  // Replace a wildcard host with loopback. In the agent's own environment, HEARSAY_HTTP may be its
  // listen address, such as 0.0.0.0.
  const reached = host === '0.0.0.0' ? '127.0.0.1' : host === '::' ? '::1' : host
  return `http://${addressText(reached, port)}`
}

/**
 * Makes an address without a scheme use TLS if `--ca-file` is given. In the agent's own environment,
 * HEARSAY_HTTP is its listen address, which cannot be a URL.
 */
export function withImpliedTls(resolved: Resolved<Flags>): Resolved<Flags> {
  const { caFile, http } = resolved.values
  const hasScheme = resolved.texts['http']?.at(-1)?.includes('://') === true
  if (caFile === undefined || typeof http !== 'string' || hasScheme) return resolved
  return { ...resolved, values: { ...resolved.values, http: http.replace('http:', 'https:') } }
}

/** Validates that a token can be sent in an Authorization header. */
export function readToken(text: string): string {
  if (!/^[\u0021-\u007e]{1,4096}$/.test(text)) {
    throw new Refusal('1 to 4096 printable ASCII characters without spaces')
  }
  return text
}
