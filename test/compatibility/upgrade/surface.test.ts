import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { Exports } from '../../../scripts/surface/exports.ts'
import { brokenPromises } from '../../../scripts/surface/signatures.ts'

/** A declaration before and after. `X` stands for a name that only this case has. */
const breaking = [
  ['function X(): void', 'function XRenamed(): void'],
  ['function X(a: number): void', 'function X(a: string): void'],
  ['function X(a: string | Uint8Array): void', 'function X(a: string): void'],
  ['function X(a?: number): void', 'function X(a: number): void'],
  ['function X(): void', 'function X(a: number): void'],
  ['function X(): number', 'function X(): Promise<number>'],
  ['function X(): number', 'function X(): number | undefined'],
  ['function X(): { a: number }', 'function X(): { a?: number }'],
  ['function X(a: { b?: number }): void', 'function X(a: { b?: number; c: number }): void'],
  ['function X(on: (a: number) => void): void', 'function X(on: (a?: number) => void): void'],
  ['class X { constructor(a: number) }', 'class X { constructor(a: number, b: number) }'],
  [
    'interface XStore { a(): void }; export declare function X(a: XStore): XStore',
    'interface XStore { a(): void; b(): void }; export declare function X(a: XStore): XStore',
  ],
]
const compatible = [
  ['function X(a: number): void', 'function X(a?: number | string, b?: number): void'],
  ['function X(): number | undefined', 'function X(): number'],
  ['function X(): { a: number }', 'function X(): { a: number; b: number }'],
  ['function X(a: { b: number }): void', 'function X(a: { b?: number; c?: number }): void'],
  [
    'interface XMember { a: number }; export declare function X(a: XMember | string): XMember',
    'interface XMember { a: number; b: number }; export declare function X(a: XMember | string): XMember',
  ],
]
const cases = [...breaking, ...compatible]

function exportsOf(version: number) {
  using checkout = mkdtempDisposableSync(join(tmpdir(), 'hearsay-surface-'))
  const source = cases.map(
    (pair, at) => `export declare ${pair[version].replaceAll('X', `x${at}_`)}`,
  )
  const files = {
    'tsconfig.base.json': '{"compilerOptions":{"strict":true,"lib":["es5"],"types":[]}}',
    'packages/p/package.json': '{"name":"p","exports":{".":{"default":"./dist/index.js"}}}',
    'packages/p/src/index.ts': source.join('\n'),
  }
  mkdirSync(join(checkout.path, 'packages/p/src'), { recursive: true })
  for (const [name, text] of Object.entries(files)) writeFileSync(join(checkout.path, name), text)
  return new Exports(checkout.path)
}

let broken: string[]
beforeAll(() => {
  broken = brokenPromises(exportsOf(0).promises(), new Set(exportsOf(1).all()))
})
const brokenBy = (before: string, after: string) => {
  const at = cases.findIndex((pair) => pair[0] === before && pair[1] === after)
  return broken.filter((line) => line.startsWith(`p x${at}_`))
}

it.each(breaking)(
  'the public API compatibility check rejects changing `%s` to `%s`',
  (before, after) => {
    expect(brokenBy(before, after)).not.toEqual([])
  },
)

it.each(compatible)(
  'the public API compatibility check allows changing `%s` to `%s`',
  (before, after) => {
    expect(brokenBy(before, after)).toEqual([])
  },
)
