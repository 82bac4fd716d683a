import { expect, it, onTestFinished, vi } from 'vitest'
import { Calls } from '../src/arguments/calls.ts'
import { outdatedRuntime } from '../src/outdated-runtime.ts'

it.each([
  [{ node: '20.20.2' }, 'Node 26 or later, and this is Node 20.20.2'],
  [{ node: '25.9.0' }, 'Node 26 or later, and this is Node 25.9.0'],
  [{ node: '26.0.0', bun: '1.4.3' }, 'Bun 1.4.4 or later, and this is Bun 1.4.3'],
  [{ node: '26.0.0', deno: '2.7.14' }, 'Deno 2.8 or later, and this is Deno 2.7.14'],
])('outdatedRuntime names the version that is needed instead of %j', (versions, text) => {
  expect(outdatedRuntime(versions)).toBe(`hearsay needs ${text}.`)
})

it.each([
  { node: '26.0.0' },
  { node: '27.0.0-nightly1' },
  { node: '24.3.0', bun: '1.4.4' },
  { node: '24.3.0', deno: '2.8.0' },
  { node: '24.3.0', deno: '2.10.0+abc' },
])('outdatedRuntime accepts %j', (versions) => {
  expect(outdatedRuntime(versions)).toBeUndefined()
})

it('a public call with correct arguments is refused on an outdated runtime', () => {
  const versions = vi.spyOn(process, 'versions', 'get').mockReturnValue({ node: '24.0.0' })
  onTestFinished(() => versions.mockRestore())
  const calls = new Calls((text) => new Error(text), { open: {} }, [])
  expect(() => calls.check('open', [])).toThrow('hearsay needs Node 26 or later')
})
