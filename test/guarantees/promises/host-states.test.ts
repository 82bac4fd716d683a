// @module-tag simulation
import { describe, expect, it } from 'vitest'
import { Deployment } from '../../../packages/toolkit/src/testing/deployment.ts'
import { nextHolder } from './next-holder.ts'
import { promises } from './promises.ts'
import { cutLinks, type HostState, STORES, settingIn } from './virtual.ts'

/** `promises.test.ts` has the idle hosts. `except` says why a row does not apply, by its beginning. */
const states: Record<string, HostState & { except?: Record<string, string> }> = {
  'all processes repeatedly block for 200 ms': {
    started: async (all, world) => {
      await world.advance(2_000)
      for (const process of all) {
        const step = (): unknown => process.work(200).then(() => process.turn().then(step))
        void step()
      }
    },
  },
  'the youngest process is still joining': {
    starting: (process, world) => world.after(5_000, cutLinks(process)),
    started: async (all) => expect(all.at(-1).node.phase).toBe('joining'),
    except: {
      'a lock serves its callers in order':
        'a call joins the queue only once its process has links',
      'a singleton runs once, and goes to the youngest': 'a joining process is not preferred',
    },
  },
  'the youngest process is stopping': {
    started: async (all, world) => {
      await world.advance(2_000)
      await all.at(-1).node.drain(1_000)
    },
    except: {
      'a claim can be won again': 'a stopping process leaves claims to the others',
      'claims, singletons and locks have separate':
        'a stopping process leaves claims to the others',
      'a singleton runs once, and goes to the youngest': 'a stopping process starts no singleton',
      'an object is open at one process': 'a stopping process does not wait for new definitions',
    },
  },
}

describe.each(STORES)('with %s', (store) => {
  describe.each(Object.entries(states))('while %s', (_title, state) => {
    const exceptions = Object.keys(state.except ?? {})
    const rows = Object.entries(promises).filter(
      ([name]) => !exceptions.some((each) => name.startsWith(each)),
    )
    it.each(rows)('%s', async (_name, check) => {
      await using world = new Deployment(1)
      await world.during(check(settingIn(world, store, state)))
    })
  })

  it.each(Object.entries(nextHolder))('%s', async (_name, check) => {
    await using world = new Deployment(1)
    await world.during(check(settingIn(world, store)))
  })
})
