// Four features, flooded on real processes. flood.slow.suite.ts has the others, and the adapters.
import { expect, it } from 'vitest'
import { floodBeyondLimit, flooded, start, survivesFlood } from './flood.ts'

it.each(flooded(false))(
  '%s survive a flood of their own and one from a larger peer, and recover',
  survivesFlood,
)

it('the matrix fails for locks without a cap', async () => {
  const { small } = await start('locks')
  await small.call('removeCaps')
  await expect(floodBeyondLimit(small)).rejects.toThrow(/SIGABRT|heap/)
})
