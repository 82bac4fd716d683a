// @module-tag slow

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { failureOf, programsIn, withEndMark } from '../../scripts/check/documents.mjs'

const SERVES = 'setInterval(() => {}, 1_000)'
const HANGS = `${SERVES}\nawait new Promise(() => {})`

function check(source: string, times = {}, mark = '') {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-program-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const [{ code, isEndless }] = programsIn(`${mark}\`\`\`js\n${source}\n\`\`\`\n`)
  const file = join(folder, 'program.mjs')
  writeFileSync(file, withEndMark(code))
  return failureOf(file, { isEndless, ...times })
}

describe("The check of the manual's programs", () => {
  it('fails a program that hangs', async () => {
    expect(await check(HANGS, { timeoutMs: 300 })).toContain('did not finish its last statement')
  })

  it('fails a program that exits early with code 0', async () => {
    expect(await check('process.exit(0)')).toContain('did not finish its last statement')
  })

  it('fails a program that throws after its last statement', async () => {
    const late = "setImmediate(() => { throw new Error('late') })"
    expect(await check(late, { watchMs: 60_000 })).toContain('Error: late')
  })

  it('passes a server that runs on after its last statement', async () => {
    expect(await check(SERVES, { watchMs: 0 })).toBeUndefined()
  })

  it('passes a program that is marked as endless', async () => {
    expect(await check(HANGS, { timeoutMs: 300 }, '<!-- endless -->\n')).toBeUndefined()
  })
})
