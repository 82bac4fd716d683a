import { resolve } from 'node:path'
import { splitPairs } from '@hearsay/input'
import { limits } from '@hearsay/memberlist'
import { readAddress, readJoinAddress, readPort } from './address.ts'
import { readByteSize } from './byte-size.ts'
import { commonFlags, readToken } from './common-flags.ts'
import { readDuration } from './duration.ts'
import { choice, collected, defaulted, repeated, single, toggle } from './flag.ts'
import { readKey } from './key.ts'
import { readPath } from './path.ts'
import { Refusal } from './refusal.ts'
import { profileNames, settingsFlag } from './settings.ts'

export const agentFlags = {
  name: single('NAME', "this member's name, unique in the cluster", bounded('name', 255), {
    defaultText: 'host name and gossip port',
  }),
  bind: single(
    'HOST[:PORT]',
    'address to listen on for gossip, over both UDP and TCP',
    readAddress,
    {
      defaultText: '127.0.0.1:7946, or a free port if that is taken',
    },
  ),
  advertise: single('HOST[:PORT]', 'the address at which others reach this member', readAddress, {
    defaultText:
      'that of --bind, or if that is 0.0.0.0, the address of the network interface that reaches the other members',
  }),
  join: repeated(
    'A,B,…',
    'addresses of members to join; the agent keeps trying until one of them answers',
    readJoinAddress,
    {
      aliases: ['members'],
      commas: true,
    },
  ),
  coordinator: single(
    'URL',
    'the coordinator of your application: postgres://…, mysql://…, mongodb://…, sqlite:PATH or kubernetes[:SERVICE]. The agent joins the processes that the coordinator lists under the name in --label. Prefer HEARSAY_COORDINATOR, because `ps` shows flags',
    (text) => text,
    { secret: true },
  ),
  joinTimeout: defaulted(
    'TIME',
    'how long the first attempt to join may take',
    readDuration(1, 3_600_000),
    '10s',
  ),
  requireJoin: toggle('exit with code 3 if the first attempt to join reaches no member'),
  key: repeated(
    'K',
    'encryption key of the cluster, in base64 or hex. With several keys, the agent encrypts with the first and decrypts with any. Prefer HEARSAY_KEY, because `ps` shows flags',
    readKey,
    { secret: true },
  ),
  keyringFile: single(
    'FILE',
    'file with a JSON list of encryption keys; the agent updates the file when the keys change',
    readPath,
  ),
  label: single(
    'L',
    'name of the cluster, which joinCluster calls `app`; only members with the same label form a cluster',
    bounded('label', limits.labelBytes),
  ),
  profile: choice(
    'P',
    'preset of gossip settings for your kind of network; --set overrides single settings',
    profileNames,
    'lan',
  ),
  set: settingsFlag,
  meta: collected(
    'K=V',
    'metadata of this member that all members see: either KEY=VALUE pairs or one plain text',
    readMetadata,
    {
      partsOf: splitPairs,
    },
  ),
  serf: toggle(
    'be a full member of a Serf or Consul cluster; the pairs of --meta become the Serf tags of this member',
  ),
  transport: choice(
    'T',
    "how gossip travels; choose tcp to join programs built on Grafana's dskit, and tls to join Alertmanagers that use mutual TLS",
    ['udp', 'tcp', 'tls'],
    'udp',
  ),
  tlsCert: single(
    'FILE',
    'PEM certificate for gossip; a renewed file is used without a restart',
    readPath,
  ),
  tlsKey: single('FILE', 'PEM private key for --tls-cert', readPath),
  tlsCa: single(
    'FILE',
    'PEM certificates of the CAs that sign the certificates of other members',
    readPath,
  ),
  tlsServerName: single(
    'NAME',
    'name that the certificates of other members must contain',
    bounded('name', 253),
    {
      defaultText: 'their IP address',
    },
  ),
  noLinks: toggle(
    'open no links, the TCP connections that topics, requests and the native key/value store need. The agent then adds no bytes of its own to --meta, which helps if Go programs parse it',
  ),
  http: single('HOST[:PORT]', 'address for the HTTP API', readAddress, {
    defaultText: '127.0.0.1:4001, or the next free port if that is taken',
  }),
  port: single('N', 'port for the HTTP API', readPort),
  httpTlsCert: single(
    'FILE',
    'PEM certificate with which the HTTP API uses TLS; a renewed file is used without a restart',
    readPath,
  ),
  httpTlsKey: single('FILE', 'PEM private key for --http-tls-cert', readPath),
  token: single(
    'T',
    'bearer token that opens the whole HTTP API; prefer HEARSAY_TOKEN',
    readToken,
    {
      secret: true,
    },
  ),
  readToken: single(
    'T',
    'bearer token that changes nothing and sees no gossip key; prefer HEARSAY_READ_TOKEN',
    readToken,
    { secret: true },
  ),
  metricsToken: single(
    'T',
    'bearer token that opens only /metrics; prefer HEARSAY_METRICS_TOKEN',
    readToken,
    { secret: true },
  ),
  corsOrigin: repeated(
    'ORIGIN',
    'let web pages of this origin, such as https://ops.example.net, use the HTTP API',
    readOrigin,
    { commas: true },
  ),
  insecure: toggle(
    'allow a --bind address other than loopback without an encryption key, and such an --http address without a token',
  ),
  linkPort: single(
    'N',
    'TCP port for links, the connections that carry topics, requests and the key/value store',
    readPort,
    {
      defaultText: 'gossip port + 1000, or a free one if that is taken',
    },
  ),
  advertiseLinkPort: single(
    'N',
    'the port at which other members reach --link-port, if Docker or NAT maps it to another number',
    readPort,
    {
      defaultText: 'the link port',
    },
  ),
  forgetFailed: defaulted(
    'TIME',
    'how long to keep listing a failed member, unless it comes back or you remove it with `hearsay forget`',
    readDuration(1_000, 31_536_000_000),
    '7d',
  ),
  readyWhenCutOff: toggle(
    'stay ready at /readyz when no other member answers, provided that the agent has copied the keys. The last survivor then stays in service, but an agent that is cut off may serve old values. It does not allow conditional writes',
  ),
  shutdownDelay: defaulted(
    'TIME',
    'how long to keep serving after SIGTERM or SIGINT while /readyz already fails, so that a load balancer can stop sending requests. Ctrl-C at a terminal skips it',
    readDuration(0, 3_600_000),
    '0s',
  ),
  dataDir: single(
    'DIR',
    'save the key/value store, the gossip keys and the list of known members in this folder. Without it or --in-memory, the agent refuses writes to the store',
    (text) => resolve(readPath(text)),
  ),
  inMemory: toggle('take writes without --data-dir; the keys are lost when the last agent stops'),
  kv: choice(
    'WIRE',
    'protocol of the key/value store; go-example shares the keys with the Go program asim/memberlist, and none turns the store off',
    ['native', 'go-example', 'none'],
    'native',
  ),
  kvMaxBytes: defaulted(
    'SIZE',
    'how much memory the key/value store may use; a full store refuses writes',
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

/**
 * Parses a web origin in the form that browsers send: the scheme, the host, and the port unless it
 * is the default.
 */
export function readOrigin(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined
  const isWeb = url?.protocol === 'http:' || url?.protocol === 'https:'
  if (url === undefined || !isWeb || (text !== url.origin && text !== `${url.origin}/`)) {
    throw new Refusal('an origin without a path, such as https://ops.example.net')
  }
  return url.origin
}

const takes = `KEY=VALUE pairs, or one plain value; together at most ${limits.metaBytes} bytes`
const pair = /^([^=]+)=(.*)$/s

/**
 * Encodes the values of `--meta`. A single plain value is used unchanged, and KEY=VALUE pairs
 * become a JSON object.
 */
export function readMetadata(texts: readonly string[]): Uint8Array | undefined {
  if (texts.length === 0) return undefined
  // A URL or base64 may contain `=` too, so a single value is a pair only if its name is simple.
  const pairs = texts.length > 1 || /^[\w.-]+=/.test(texts[0]) ? readPairs(texts) : undefined
  const bytes = new TextEncoder().encode(pairs === undefined ? texts[0] : JSON.stringify(pairs))
  if (bytes.length > limits.metaBytes) throw new Refusal(takes, `${bytes.length} bytes`)
  return bytes
}

/** Reads the KEY=VALUE pairs of `--meta`. Returns undefined for a single plain value. */
export function readPairs(texts: readonly string[]): Record<string, string> | undefined {
  const pairs = texts.map((text) => pair.exec(text)).filter((each) => each !== null)
  if (pairs.length === texts.length)
    return Object.fromEntries(pairs.map(([, name, value]) => [name, value]))
  if (texts.length === 1) return undefined
  throw new Refusal(takes, 'a plain value combined with other values')
}
