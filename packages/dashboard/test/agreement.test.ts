import { describe, expect, expectTypeOf, it } from 'vitest'
import { verdictCodes } from '../../agent/src/contract/diagnosis-schemas.ts'
import type { HistoryJson } from '../../agent/src/contract/live-schemas.ts'
import { translations } from '../../agent/src/contract/problem-codes.ts'
import type { MemberJson, AgentEvent as Told } from '../../agent/src/contract/schemas.ts'
import { steps } from '../../agent/src/daemon/diagnosis/advice.ts'
import type { AgentEvent, History, MemberState } from '../src/api/types.ts'
import { chineseProblems } from '../src/i18n/chinese-problems.ts'
import { chineseSteps, chineseVerdicts } from '../src/i18n/chinese-verdicts.ts'

describe('the dashboard and the agent', () => {
  it("have compatible types for the API's responses", () => {
    expectTypeOf<MemberJson['state']>().toEqualTypeOf<MemberState>()
    expectTypeOf<Told>().toExtend<AgentEvent>()
    expectTypeOf<HistoryJson['columns']['time']>().toExtend<History['columns']['time']>()
  })

  it('use the same diagnosis verdicts and recommended steps, and each has a Chinese translation', () => {
    expect(verdictCodes.filter((code) => !(code in chineseVerdicts))).toEqual([])
    const figure = { host: '10.0.0.1', port: 1, sinceMs: 0, hasLinks: true, isStuck: false }
    const { absent, label, ownLabel, unusedKey, ...others } = steps
    const all = [
      ...[label, ownLabel].flatMap((make) => make(figure)),
      ...absent(['a', 'b']),
      ...unusedKey('a', 'b'),
      ...Object.values(others).flatMap((make) => make('a', { ...figure, http: '10.0.0.1:2' })),
    ]
    expect(all.length).toBeGreaterThan(25)
    expect(all.filter(({ text }) => !(text in chineseSteps))).toEqual([])
  })

  it('use the same codes for the errors that have a Chinese translation', () => {
    expect(Object.keys(chineseProblems).filter((code) => !(code in translations))).toEqual([])
  })
})
