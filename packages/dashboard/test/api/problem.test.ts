import { describe, expect, it, onTestFinished } from 'vitest'
import { ApiProblem, problemOfResponse } from '../../src/api/problem.ts'
import { importInPage } from '../page.ts'

const [{ joinFailureText, problemWords }, { language }] = await importInPage(() =>
  Promise.all([
    import('../../src/i18n/problem-words.ts'),
    import('../../src/state/preferences.ts'),
  ]),
)

it.each([
  [0, 'UNREACHABLE', true],
  [502, 'HTTP_502', true],
  [500, 'HTTP_500', false],
  [504, 'ERR_KV_ACKS', false],
])(
  'whether an ApiProblem with status %i and code %s is an outage: %s',
  (status, code, isOutage) => {
    expect(new ApiProblem(status, code, '').isOutage).toBe(isOutage)
  },
)

describe('problemWords', () => {
  it.each([
    ['passes on advice', 'Use a unit.', 'Use a unit.'],
    ["omits a pointer to the API's description", 'See /openapi.json.', undefined],
    ['omits a pointer to a route', 'GET /v1/members shows it.', undefined],
  ])('%s', (_, given, hint) => {
    const words = problemWords(new ApiProblem(400, 'ERR_QUERY', 'Bad ttl.', given))
    expect(words).toEqual({ text: 'Bad ttl.', hint })
  })

  it.each([
    ['ERR_KV_TIMEOUT', true, ['b'], 'Nothing was changed, because b did not answer'],
    ['ERR_KV_TIMEOUT', true, [], 'Nothing was changed, because the other members did not answer'],
    ['ERR_KV_INCOMPLETE', true, [], 'Nothing was changed, because this agent is out of touch'],
    ['ERR_KV_INCOMPLETE', false, [], 'cannot tell which keys exist'],
    ['ERR_KV_OVERLOAD', true, [], 'Nothing was changed, because this agent is busy'],
    ['ERR_KV_ACKS', true, [], 'This agent made the change, but too few others confirmed it'],
  ])('gives one sentence for %s (write: %s, awaited: %j)', async (code, isWrite, awaited, text) => {
    const response = Response.json(
      { code, detail: 'Long.', hint: 'More.', awaited },
      { status: 503 },
    )
    const words = problemWords(await problemOfResponse(response, isWrite))
    expect(words).toEqual({ text: expect.stringContaining(text) })
    expect(words.text).toMatch(/^[^.]+\.$/)
  })
})

it("joinFailureText marks the agent's own words as a quotation in Chinese", () => {
  language.value = 'zh'
  onTestFinished(() => {
    language.value = 'en'
  })
  const error = { address: '10.0.0.1', code: 'ERR_TIMEOUT', detail: 'No answer.' }
  expect(joinFailureText(error)).toContain('原文：No answer.')
})
