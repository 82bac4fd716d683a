import type { Evidence } from '../evidence.ts'
import { equalReplicas } from './equal-replicas.ts'
import { memoryBounded } from './memory-bounded.ts'
import { noFalseFailure } from './no-false-failure.ts'
import { nothingBack } from './nothing-back.ts'
import { nothingLost } from './nothing-lost.ts'
import { nothingStays } from './nothing-stays.ts'
import { trueAnswers } from './true-answers.ts'

/** What is wrong, a sentence each; none when it holds. */
export type Checker = (evidence: Evidence) => string[]

export const checkers: Readonly<Record<string, Checker>> = {
  'equal replicas': equalReplicas,
  'nothing lost': nothingLost,
  'nothing back': nothingBack,
  'nothing stays after its end': nothingStays,
  'true answers': trueAnswers,
  'no false failure': noFalseFailure,
  'memory bounded': memoryBounded,
}
