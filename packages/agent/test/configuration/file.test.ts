import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { readConfigurationFile } from '../../src/configuration/file.ts'
import { failureOf } from '../fakes/failure-of.ts'

const known = new Map([
  ['join-timeout', 'joinTimeout'],
  ['set', 'set'],
  ['join', 'join'],
  ['members', 'join'],
  ['insecure', 'insecure'],
])
const effective = [...known.keys()]

describe('A configuration file', () => {
  let directory = ''
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'hearsay-'))
  })
  afterEach(() => rmSync(directory, { recursive: true }))

  const read = (text: string) => {
    const path = join(directory, 'hearsay.json')
    writeFileSync(path, text)
    return readConfigurationFile(path, known, effective).given
  }

  test('accepts flag names in kebab case and in camel case', () => {
    expect(read('{"join-timeout": "5s", "insecure": true}')).toEqual({
      joinTimeout: ['5s'],
      insecure: ['true'],
    })
    expect(read('{"joinTimeout": 5000}')).toEqual({ joinTimeout: ['5000'] })
  })

  test('accepts arrays for repeatable flags, and objects for KEY=VALUE pairs', () => {
    const text =
      '{"join": ["a", "b"], "members": "c", "set": {"probeIntervalMs": 500, "requireNodeNames": true}}'
    expect(read(text)).toEqual({
      join: ['a', 'b', 'c'],
      set: ['probeIntervalMs=500', 'requireNodeNames=true'],
    })
  })

  test.each([
    ['{"jion": "a"}', '"jion" is not a setting.'],
    ['{"join": null}', '"join" is null; it must be a string'],
    ['{"set": {"gossipNodes": null}}', '"set.gossipNodes" is null'],
    ['{"join": ["a", null]}', '"join[1]" is null'],
    ['[1]', 'is not a JSON object'],
    ['{', 'is not JSON'],
  ])('that contains %s is rejected with an error that names the file', async (text, message) => {
    const failure = await failureOf(() => read(text))
    expect(failure.message).toContain(message)
    expect(failure.message).toContain('hearsay.json')
    expect(failure.exitCode).toBe(2)
  })

  test('that does not exist is rejected', async () => {
    const failure = await failureOf(() =>
      readConfigurationFile(join(directory, 'no'), known, effective),
    )
    expect(failure.message).toContain('there is no such file')
  })
})
