import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { fromNext } from '../../src/adapters/next/from-next.ts'

describe('fromNext', () => {
  function install(version) {
    vi.stubGlobal('require', () => ({ version }))
    onTestFinished(() => void vi.unstubAllGlobals())
  }

  it('accepts a future release of Next.js that has the part', () => {
    install('99.0.0')
    expect(fromNext(() => 'part')).toBe('part')
  })

  it.each([
    ['99.0.0', undefined, 'upgrade hearsay'],
    ['14.0.4', 'part', 'use 14.1 or later'],
  ])('refuses Next.js %s, whose part is %s', (version, part, advice) => {
    install(version)
    expect(() => fromNext(() => part)).toThrow(`does not work with Next.js ${version}: ${advice},`)
  })
})
