import assert from 'node:assert/strict'
import { assertOneWinner, awkwardNames, type Checks, contenders } from './trial.ts'

export const claimChecks: Checks = {
  'one of many contenders wins a claim': async (trial) => {
    for (const name of ['a', 'b', 'c']) {
      assertOneWinner(await Promise.all(contenders.map((holder) => trial.claim(holder, name))))
    }
  },

  'a repeated claim gets the same answer': async (trial) => {
    for (const holder of [0, 1, 0, 1]) assert.equal(await trial.claim(holder, 'job'), holder === 0)
  },

  'a claim lasts for its own time to live, and then has one new winner': async (trial) => {
    assert.equal(await trial.claim(20, 'long'), true)
    assert.equal(await trial.claim(20, 'short', trial.leaseMs), true)
    assert.equal(await trial.claim(21, 'short'), false)
    await trial.advance(trial.leaseMs * 1.05 + trial.slackMs)
    assertOneWinner(await Promise.all(contenders.map((holder) => trial.claim(holder, 'short'))))
    assert.equal(await trial.claim(21, 'long'), false)
  },

  'a delayed claim loses to one that was live when it was made': async (trial) => {
    assert.equal(await trial.claim(0, 'job', 500), true)
    await trial.advance(1_000 + trial.slackMs)
    assert.equal(await trial.claim(1, 'job', 500, 60_000), false)
    assert.equal(await trial.claim(2, 'job', 500), true)
  },

  'any text names a claim of its own': async (trial) => {
    for (const [index, name] of awkwardNames.entries()) {
      assert.equal(await trial.claim(index, name), true, `${JSON.stringify(name)} must be free.`)
      assert.equal(await trial.claim(99, name), false, `${JSON.stringify(name)} must be taken.`)
    }
  },
}
