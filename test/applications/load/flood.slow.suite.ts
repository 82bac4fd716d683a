// The features and adapters that flood.suite.ts leaves out, flooded on real processes.
import { it } from 'vitest'
import { flooded, survivesFlood } from './flood.ts'

it.each(flooded(true))(
  '%s survives a flood of its own and one from a larger peer, and recovers',
  survivesFlood,
)
