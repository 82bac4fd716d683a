import { describe, expect, expectTypeOf, it } from 'vitest'
import { verdictCodes } from '../../agent/src/contract/diagnosis-schemas.ts'
import type { HistoryJson } from '../../agent/src/contract/live-schemas.ts'
import type { MemberJson, AgentEvent as Told } from '../../agent/src/contract/schemas.ts'
import { steps } from '../../agent/src/daemon/diagnosis/advice.ts'
import type { AgentEvent, History, MemberState } from '../src/api/types.ts'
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
    const label = steps.label(figure)
    const { label: _, ...others } = steps
    const all = [...label, ...Object.values(others).flatMap((make) => make('a', figure))]
    expect(all.length).toBeGreaterThan(25)
    expect(all.filter(({ text }) => !(text in chineseSteps))).toEqual([])
  })
})
