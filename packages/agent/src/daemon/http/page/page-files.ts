import { hash } from 'node:crypto'
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { extname, join, sep } from 'node:path'
import type { RequestHead } from '../server/exchange.ts'
import { entityTag, hasTag, Reply } from '../server/reply.ts'

/** The content types of the files that Vite builds for the page, by extension. */
const contentTypes: Readonly<Record<string, string>> = {
  '': 'text/html; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.txt': 'text/plain; charset=utf-8',
}

/** Security headers: the dashboard loads nothing from other origins, and no page may embed it. */
const pageHeaders = {
  'content-security-policy':
    "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; object-src 'none'",
  'cross-origin-opener-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
}

const encodings: Readonly<Record<string, string>> = { '.br': 'br', '.gz': 'gzip' }

/** The variants of one file, by content encoding. The key `undefined` has the uncompressed file. */
type PageFile = Map<string | undefined, { readonly bytes: Uint8Array; readonly tag: string }>

type NamedFile = readonly [name: string, bytes: Uint8Array]

/** The folder into which Vite has built the dashboard, which must exist, or that folder's files. */
export type PageSource = string | readonly NamedFile[]

/**
 * The built dashboard, kept in memory: a few hundred kB that never change while the agent runs.
 * Only the files found at startup are served, so no URL can reach another file.
 */
export class PageFiles {
  /** The files by URL path, such as `/assets/index-4f2a.js`. `index.html` is at `/`. */
  private readonly files = new Map<string, PageFile>()

  /** Without a source, or without files in it, no dashboard is served. */
  constructor(source: PageSource | undefined) {
    for (const [name, bytes] of typeof source === 'string' ? filesIn(source) : (source ?? [])) {
      const encoding = encodings[extname(name)]
      const url = `/${name}`.replace(/\.(br|gz)$/, '').replace(/^\/index\.html$/, '/')
      const tag = hash('sha256', bytes, 'base64url').slice(0, 22)
      this.files.getOrInsert(url, new Map()).set(encoding, { bytes, tag })
    }
  }

  get paths(): string[] {
    return [...this.files.keys()]
  }

  find(path: string): ((head: Pick<RequestHead, 'header'>) => Reply) | undefined {
    const file = this.files.get(path)
    return file && ((head) => reply(path, file, head))
  }
}

function reply(path: string, file: PageFile, head: Pick<RequestHead, 'header'>): Reply {
  const accepted = head.header('accept-encoding') ?? ''
  const encoding = Object.values(encodings).find(
    (name) => file.has(name) && accepts(accepted, name),
  )
  const { bytes, tag } = file.get(encoding) ?? { bytes: new Uint8Array(0), tag: '' }
  // Names in `assets` contain a hash of the content, so the content under a name never changes.
  const isConstant = path.startsWith('/assets/')
  const headers = {
    ...pageHeaders,
    etag: entityTag(tag),
    'cache-control': isConstant ? 'public, max-age=31536000, immutable' : 'no-cache',
    ...(file.size > 1 && { vary: 'accept-encoding' }),
  }
  if (hasTag(head.header('if-none-match'), tag)) return new Reply('', headers, 304)
  return new Reply(bytes, {
    ...headers,
    'content-type': contentTypes[extname(path)] ?? 'application/octet-stream',
    ...(encoding !== undefined && { 'content-encoding': encoding }),
  })
}

/** Whether the `Accept-Encoding` header lists the encoding with a weight above 0. */
function accepts(header: string, encoding: string): boolean {
  return header.split(',').some((each) => {
    const [name = '', ...parameters] = each.split(';').map((part) => part.trim().toLowerCase())
    return name === encoding && !parameters.some((parameter) => /^q=0(\.0*)?$/.test(parameter))
  })
}

function filesIn(folder: string): NamedFile[] {
  // The types in a listing are no help: Windows calls every synced file and folder a link.
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => statSync(join(folder, name), { throwIfNoEntry: false })?.isFile() === true)
    .map((name) => [name.replaceAll(sep, '/'), new Uint8Array(readFileSync(join(folder, name)))])
}
