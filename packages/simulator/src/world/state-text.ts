import type { State } from '@hearsay/memberlist/engine'

const texts = ['alive', 'suspect', 'failed', 'left'] as const

export function stateText(state: State): (typeof texts)[number] {
  return texts[state]
}
