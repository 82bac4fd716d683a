import { splitPairs } from '@hearsay/input'
import { limits } from '@hearsay/memberlist'
import { readAddress, readJoinAddress, readPort } from './address.ts'
import { readByteSize } from './byte-size.ts'
import { commonFlags, readToken } from './common-flags.ts'
import { readDuration } from './duration.ts'
import { choice, collected, defaulted, repeated, single, toggle } from './flag.ts'
import { readKey } from './key.ts'
import { Refusal } from './refusal.ts'
import { profileNames, readSettings } from './settings.ts'

export const agentFlags = {
  name: single('NAME', "this member's name, unique in the cluster", bounded('name', 255), {
    defaultText: 'host name and gossip port',
  }),
  bind: single('HOST[:PORT]', 'address for gossip, UDP and TCP', readAddress, {
    defaultText: '127.0.0.1:7946, or a free port if that is taken',
  }),
  advertise: single('HOST[:PORT]', 'the address at which others reach this member', readAddress, {
    defaultText: 'the bound one; for 0.0.0.0 the one that leads to the peers',
  }),
  join: repeated('A,B,…', 'members to join; tries until one answers', readJoinAddress, {
    aliases: ['members'],
    commas: true,
  }),
  coordinator: single(
    'URL',
    'find the application of --label at its coordinator: postgres://…, mysql://…, mongodb://… or kubernetes[:SERVICE]. Better use HEARSAY_COORDINATOR',
    (text) => text,
    { secret: true },
  ),
  joinTimeout: defaulted(
    'TIME',
    'how long the first attempt to join may take',
    readDuration(1, 3_600_000),
    '10s',
  ),
  requireJoin: toggle('exit with 3 if the first attempt to join reaches nobody'),
  key: repeated(
    'K',
    'gossip key in base64 or hex; the first encrypts, all decrypt. Better use HEARSAY_KEY, because `ps` shows flags',
    readKey,
    { secret: true },
  ),
  keyringFile: single(
    'FILE',
    'file with a JSON list of gossip keys; changes are written back',
    path('FILE'),
  ),
  label: single(
    'L',
    'cluster label; only members with the same one meet',
    bounded('label', limits.labelBytes),
  ),
  profile: choice('P', 'settings to start from', profileNames, 'lan'),
  set: collected('NAME=VALUE', 'one setting, such as probeIntervalMs=500', readSettings),
  meta: collected('K=V', 'metadata that all members see, as pairs or as one text', readMetadata, {
    partsOf: splitPairs,
  }),
  serf: toggle('be a full member of a Serf or Consul cluster, with the pairs of --meta as tags'),
  transport: choice(
    'T',
    "how gossip travels; tcp is dskit's TCP alone, tls is Alertmanager's mutual TLS",
    ['udp', 'tcp', 'tls'],
    'udp',
  ),
  tlsCert: single('FILE', 'PEM certificate for gossip; renewals are picked up', path('FILE')),
  tlsKey: single('FILE', 'PEM private key of that certificate', path('FILE')),
  tlsCa: single('FILE', 'PEM certificates of the CAs that sign those of peers', path('FILE')),
  tlsServerName: single('NAME', 'the name in the certificates of peers', bounded('name', 253), {
    defaultText: 'their IP address',
  }),
  noLinks: toggle(
    'send the metadata exactly as given; turns off topics, requests and the native key/value store',
  ),
  http: single('HOST[:PORT]', 'address for the HTTP API', readAddress, {
    defaultText: '127.0.0.1:4001, or the next free port if that is taken',
  }),
  port: single('N', 'port for the HTTP API', readPort),
  token: single(
    'T',
    'bearer token that HTTP clients must send; better use HEARSAY_TOKEN',
    readToken,
    { secret: true },
  ),
  corsOrigin: repeated(
    'ORIGIN',
    'web pages of this origin may use the HTTP API, such as https://ops.example.net',
    readOrigin,
    { commas: true },
  ),
  insecure: toggle('allow addresses other than loopback without a key or token'),
  linkPort: single('N', 'TCP port for links: topics, requests and keys', readPort, {
    defaultText: 'gossip port + 1000, or a free one if that is taken',
  }),
  advertiseLinkPort: single('N', 'the link port that others use, if it is mapped', readPort, {
    defaultText: 'the link port',
  }),
  forgetFailed: defaulted(
    'TIME',
    'how long to show a failed member that neither comes back nor is dismissed',
    readDuration(1_000, 31_536_000_000),
    '7d',
  ),
  dataDir: single('DIR', 'keep keys, values and known members in this folder', path('DIR'), {
    defaultText: 'in memory',
  }),
  kv: choice(
    'WIRE',
    'wire format for keys and values; go-example shares them with the well-known Go example, none turns them off',
    ['native', 'go-example', 'none'],
    'native',
  ),
  kvMaxBytes: defaulted(
    'SIZE',
    'memory for keys and values; a full store refuses writes',
    readByteSize(65_536, 1_099_511_627_776),
    '256MiB',
  ),
  logLevel: choice(
    'LEVEL',
    'how much to log on stderr',
    ['debug', 'info', 'warn', 'error', 'silent'],
    'info',
  ),
  logFormat: choice('FORMAT', 'format of the log', ['text', 'json'], 'text'),
  ...commonFlags,
}

function bounded(what: string, maxBytes: number): (text: string) => string {
  return (text) => {
    const bytes = new TextEncoder().encode(text).length
    if (bytes >= 1 && bytes <= maxBytes) return text
    throw new Refusal(`a ${what} of 1 to ${maxBytes} bytes`, `${bytes} bytes`)
  }
}

function path(placeholder: string): (text: string) => string {
  return (text) => {
    if (text === '' || text.includes('\0')) throw new Refusal(`a ${placeholder} name`)
    return text
  }
}

/** The origin of a web page as browsers send it: scheme, host, and an unusual port. */
export function readOrigin(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined
  const isWeb = url?.protocol === 'http:' || url?.protocol === 'https:'
  if (url === undefined || !isWeb || (text !== url.origin && text !== `${url.origin}/`)) {
    throw new Refusal('an origin without a path, such as https://ops.example.net')
  }
  return url.origin
}

const takes = `KEY=VALUE pairs, or one plain value; together at most ${limits.metaBytes} bytes`
const pair = /^([A-Za-z0-9_.-]+)=(.*)$/s

/** Metadata from `--meta`: a single plain value as it is, pairs as a JSON object. */
export function readMetadata(texts: readonly string[]): Uint8Array | undefined {
  if (texts.length === 0) return undefined
  const pairs = texts.map((text) => pair.exec(text))
  const plain = pairs.filter((each) => each === null).length
  if (plain > 0 && texts.length > 1) {
    throw new Refusal(takes, 'a plain value together with others')
  }
  const text =
    plain === 1
      ? (texts[0] ?? '')
      : JSON.stringify(Object.fromEntries(pairs.map((each) => [each?.[1], each?.[2]])))
  const bytes = new TextEncoder().encode(text)
  if (bytes.length > limits.metaBytes) throw new Refusal(takes, `${bytes.length} bytes`)
  return bytes
}
