import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import { temporaryDirectory } from '../../../kv/test/storage/contents.ts'
import { PageFiles } from '../../src/daemon/http/page/page-files.ts'

let folder = ''
let page = new PageFiles(undefined)
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'hearsay-page-'))
  mkdirSync(join(folder, 'assets'))
  writeFileSync(join(folder, 'index.html'), '<!doctype html>')
  writeFileSync(join(folder, 'icon.svg'), '<svg/>')
  writeFileSync(join(folder, 'assets/index-1a2b.js'), 'plain')
  writeFileSync(join(folder, 'assets/index-1a2b.js.br'), 'brotli')
  writeFileSync(join(folder, 'assets/index-1a2b.js.gz'), 'gzip')
  writeFileSync(join(folder, 'assets/index-1a2b.css'), 'css')
  page = new PageFiles(folder)
})
afterAll(() => rmSync(folder, { recursive: true }))

const get = (path: string, headers: Record<string, string> = {}) => {
  const reply = page.find(path)?.({ header: (name) => headers[name] })
  return (
    reply && {
      status: reply.status,
      headers: new Headers(reply.headers),
      text: () => Buffer.from(reply.body).toString(),
    }
  )
}

describe("The dashboard's file server", () => {
  test('serves files and folders that are listed as links, and skips a broken link', () => {
    needs('symbolic links')
    const links = temporaryDirectory()
    for (const name of ['index.html', 'icon.svg', 'assets', 'missing']) {
      symlinkSync(join(folder, name), join(links, name))
    }
    expect(new PageFiles(links).paths.sort()).toEqual(page.paths.sort())
  })

  test.each([
    ['/', 'text/html; charset=utf-8'],
    ['/icon.svg', 'image/svg+xml'],
    ['/assets/index-1a2b.js', 'text/javascript; charset=utf-8'],
    ['/assets/index-1a2b.css', 'text/css; charset=utf-8'],
  ])('serves %s with the right content type', (path, type) => {
    expect(get(path)?.headers.get('content-type')).toBe(type)
  })

  test.each([
    '/index.html',
    '/assets',
    '/assets/index-1a2b.js.br',
    '/../index.html',
    '/%2e%2e/index.html',
    '/nothing',
  ])('does not serve %s', (path) => {
    expect(get(path)).toBeUndefined()
  })

  test.each([
    ['br, gzip', 'br', 'brotli'],
    ['gzip, deflate, BR;q=0.5', 'br', 'brotli'],
    ['br;q=0, gzip', 'gzip', 'gzip'],
    ['gzip;q=0.000', null, 'plain'],
    ['deflate', null, 'plain'],
    ['', null, 'plain'],
  ])(
    'chooses the encoding according to the header Accept-Encoding: "%s"',
    (accepted, encoding, body) => {
      const response = get('/assets/index-1a2b.js', { 'accept-encoding': accepted })
      expect(response?.headers.get('content-encoding')).toBe(encoding)
      expect(response?.headers.get('vary')).toBe('accept-encoding')
      expect(response?.text()).toBe(body)
    },
  )

  test('lets clients cache a file forever if its name contains a hash, and makes them revalidate other files', () => {
    expect(get('/assets/index-1a2b.css')?.headers.get('cache-control')).toContain('immutable')
    expect(get('/')?.headers.get('cache-control')).toBe('no-cache')
  })

  test('answers 304 when the client has already cached the file in the same encoding', () => {
    const path = '/assets/index-1a2b.js'
    const plain = get(path)?.headers.get('etag') ?? ''
    const brotli = get(path, { 'accept-encoding': 'br' })?.headers.get('etag') ?? ''
    expect(brotli).not.toBe(plain)
    const again = get(path, { 'if-none-match': `"x", W/${plain}` })
    expect(again?.status).toBe(304)
    expect(again?.text()).toBe('')
    expect(again?.headers.get('etag')).toBe(plain)
    expect(get(path, { 'if-none-match': brotli })?.status).toBe(200)
    expect(get(path, { 'if-none-match': brotli, 'accept-encoding': 'br' })?.status).toBe(304)
  })

  test('forbids the page to load resources from other origins or to be shown in a frame', () => {
    const policy = get('/')?.headers.get('content-security-policy')
    expect(policy).toContain("default-src 'self'")
    expect(policy).toContain("frame-ancestors 'none'")
    expect(policy).not.toMatch(/unsafe|https?:|\*/)
  })

  test('serves nothing if the dashboard was not built', () => {
    const none = new PageFiles(undefined)
    expect(none.find('/')).toBeUndefined()
  })
})
