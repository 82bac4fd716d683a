import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { translations } from '../../../agent/src/contract/problem-codes.ts'
import { steps } from '../../../agent/src/daemon/diagnosis/advice.ts'
import { refusalSentences } from '../../../memberlist/src/shell/events/warnings.ts'
import { ApiProblem } from '../../src/api/problem.ts'
import { chineseWarnings } from '../../src/i18n/chinese-warnings.ts'
import { importInPage } from '../page.ts'

const [{ problemWords }, { eventSentence }, { verdictWords }, { language }, { replaceMembers }] =
  await importInPage(() =>
    Promise.all([
      import('../../src/i18n/problem-words.ts'),
      import('../../src/i18n/event-sentence.ts'),
      import('../../src/i18n/verdicts.ts'),
      import('../../src/state/preferences.ts'),
      import('../../src/state/members.ts'),
    ]),
  )

/** Returns the codes in the parts of a file that a pattern matches. Types leave no list to import. */
function codesIn(file: string, parts: RegExp, code: RegExp): string[] {
  const text = readFileSync(join(import.meta.dirname, '../../../..', file), 'utf8')
  const codes = [...(text.match(parts) ?? []).join('\n').matchAll(code)].map(([, each]) => each)
  if (codes.length === 0) throw new Error(`${file} has no codes.`)
  return codes
}

const unionMember = /\| '([a-z-]+)'/g
const warningCodes = new Set([
  ...Object.keys(refusalSentences),
  ...codesIn(
    'packages/memberlist/src/shell/events/events.ts',
    /type WarningCode =.*?(\n\n|$)/gs,
    unionMember,
  ),
  ...codesIn('packages/kv/src/store.ts', /interface KvWarning .*?\n}/gs, unionMember)
    // The agent passes on memberlist's warning about a link, and not the store's.
    .filter((code) => code !== 'links-blocked')
    .map((code) => `kv-${code}`),
  ...codesIn(
    'packages/agent/src/daemon/agent.ts',
    /.+/gs,
    /(?:this\.warn\(|'warning', code: )'([a-z-]+)'/g,
  ),
  ...codesIn('docs/reference/warnings.md', /^\| `[^|]+/gm, /`([a-z-]+)`/g),
])
const readinessCodes = codesIn(
  'packages/agent/src/daemon/lifecycle/readiness.ts',
  /.+/gs,
  /(?:add\(|code: )'([a-z-]+)'/g,
)

const verdict = (fields: object) =>
  verdictWords(
    { code: 'degraded', text: '', why: '', members: ['web-2'], steps: [], ...fields },
    'web-1',
  )

beforeAll(() => {
  language.value = 'zh'
  const at = (name: string, port: number) => ({ name, host: '10.0.0.1', port, local: port === 1 })
  replaceMembers([at('web-1', 1), at('web-2', 2), at('web-3', 3)], 0)
})
afterAll(() => {
  language.value = 'en'
})

describe('in Chinese,', () => {
  it('every warning code has a cause and advice', () => {
    expect([...warningCodes].filter((code) => !(code in chineseWarnings))).toEqual([])
  })

  it('the verdict about any warning or readiness code says more than the code', () => {
    const isBare = (subject: string) => verdict({ subject }).text.includes(`：${subject}。`)
    expect(isBare('a-newer-code')).toBe(true)
    expect([...warningCodes, ...readinessCodes].filter(isBare)).toEqual([])
  })

  it('every problem code has a sentence of its own', () => {
    const textOf = (code: string) => problemWords(new ApiProblem(400, code, 'English.')).text
    const isUnknown = (code: string) =>
      textOf(code) === textOf('ERR_NEWER') || !/\p{sc=Han}/u.test(textOf(code))
    expect(Object.keys(translations).filter(isUnknown)).toEqual([])
  })

  it.each([
    ['a member by its address', { host: '10.0.0.1', port: 2, text: '' }, 'web-2'],
    [
      'a sender that is no member',
      { host: '10.0.0.9', port: 7, text: '10.0.0.9 sent' },
      '10.0.0.9',
    ],
    ['a host name with a port', { text: 'seed.local:7946: refused.' }, 'seed.local:7946'],
    ['the other members in its text', { text: 'web-1 lacks the keys of web-3.' }, 'web-3'],
  ])('a warning names %s', (_, fields, name) => {
    const event = { time: '', event: 'warning', code: 'checksum', ...fields }
    expect(eventSentence(event)).toBe(
      `数据包在传输中损坏（涉及 ${name}）。如果反复出现，请检查网络。`,
    )
  })

  it('a verdict about a wrong key names the host of a stranger, and keeps the English apart', () => {
    const [text, why] = ['Somebody at 10.0.0.9 has another gossip key.', 'English.']
    expect(verdict({ code: 'wrong-key', subject: 'key', members: [], text, why })).toMatchObject({
      text: '10.0.0.9 上的某个进程使用了不同的 gossip 密钥。',
      why: expect.not.stringContaining(why),
      original: why,
    })
  })

  it('a key that the saved keys override is told apart from a wrong key', () => {
    const fields = { code: 'wrong-key', subject: 'key', steps: steps.unusedKey('a', 'b') }
    expect(verdict(fields).text).toBe('web-2 没有使用启动时指定的 gossip 密钥。')
  })
})
