import { expect, it } from 'vitest'
import { beliefs, TimelineRecorder } from '../../src/report/timeline.ts'
import type { Step } from '../../src/scenario.ts'
import { simulate } from '../../src/simulate.ts'
import { smallScenario } from '../small-scenario.ts'

it.each<[string, Step]>([
  ['a crash', { at: 1_000, do: 'crash', who: [1], downMs: 500 }],
  ['a kill', { at: 1_000, do: 'crash', who: [1], downMs: 500, hostLives: true }],
  ['a restart of all members', { at: 1_000, do: 'restart-all', downMs: 500 }],
])("the timeline shows a member's own row as unknown while it is down after %s", (_, step) => {
  const scenario = smallScenario([step], { safetyMs: 2_000, livenessMs: 0 })
  const recorder = new TimelineRecorder(1)
  simulate(scenario, 1, { observe: recorder.observe })
  const own = recorder.finish(1, 5, scenario).beliefs.filter(([member]) => member === 1)
  expect(own.map(([, atMs, belief]) => [atMs, beliefs[belief]])).toEqual([
    [1_000, 'unknown'],
    [1_500, 'alive'],
  ])
})
