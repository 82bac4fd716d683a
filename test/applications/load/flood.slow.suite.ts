// The features and adapters that flood.suite.ts leaves out, flooded on real processes.
import { it } from 'vitest'
import { flooded, survivesFlood } from './flood.ts'

it.each(flooded(true))(
  '%s survives a local flood and a flood from a peer with a larger heap, and recovers',
  survivesFlood,
)
