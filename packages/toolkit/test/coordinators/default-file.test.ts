import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '@hearsay/memberlist/internal'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import { defaultFile } from '../../src/coordinators/sqlite/default-file.ts'

const [A, B] = ['a', 'b'].map((digit) => digit.repeat(16))
const signal = new AbortController().signal
const isPosix = process.getuid !== undefined

function newHome() {
  const temporary = mkdtempSync(join(tmpdir(), 'default-file-'))
  onTestFinished(() => rmSync(temporary, { recursive: true, force: true }))
  return join(temporary, 'hearsay-0')
}

/** A process that derives this folder, and finds older processes that name the given ones. */
async function start(home: string, folder: string, ...older: unknown[]) {
  const [warn, set, listeners] = [vi.fn(), vi.fn(), []]
  const node = {
    clock: systemClock,
    instanceId: folder,
    logger: { warn },
    add: (feature) => feature.start(),
    view: {
      joined: older.map((name) => ({ name })),
      changes: { add: (each) => listeners.push(each) },
    },
    membership: { members: [] },
    state: { get: (name) => name, set, watch() {} },
  }
  const { coordinator, place } = defaultFile(node, folder, home)
  const { leases, registry, close } = await coordinator.connect({ app: 'shop', warn })
  onTestFinished(close)
  for (const listener of listeners) listener()
  const claim = (holder: string) =>
    leases.claim({ name: 'job', holder, ttlMs: 600_000, ageMs: 0 }, signal)
  const location = async () => (await registry.read(signal)).location
  return { place, claim, location, warn, announced: () => set.mock.lastCall[1] }
}

describe('the default file', () => {
  it('keeps a claim for the next process of the same program', async () => {
    const home = newHome()
    expect(await (await start(home, A)).claim('one')).toBe(true)
    expect(await (await start(home, A)).claim('two')).toBe(false)
  })

  it("is the oldest process's, and stays so after a restart of all", async () => {
    const home = newHome()
    await (await start(home, A)).claim('one')
    const later = await start(home, B, undefined, A, B)
    expect(later.announced()).toBe(A)
    expect(await later.claim('two')).toBe(false)
    expect(await (await start(home, B)).claim('three')).toBe(false)
  })

  it('ignores a path that a peer or a damaged note names', async () => {
    const home = newHome()
    mkdirSync(join(home, B), { recursive: true, mode: 0o700 })
    writeFileSync(join(home, B, '.adopted'), '..')
    const { location } = await start(home, B, `../${A}`)
    expect(await location()).toBe(`the file ${join(home, B, '.leases')}`)
  })

  it('creates nothing for a process that adopts no other folder and makes no claim', async () => {
    const home = newHome()
    await start(home, A, A)
    expect(existsSync(join(home, A))).toBe(false)
  })

  it('comes back, in the same place, after a cleaner has deleted its folders', async () => {
    needs('deleting open files')
    const home = newHome()
    const first = await start(home, A)
    await first.location()
    rmSync(home, { recursive: true })
    expect(await first.location()).toContain(home)
    expect((await start(home, A)).place).toBe(first.place)
  })

  it('has another place in another temporary folder at the same path', async () => {
    const home = newHome()
    const first = await start(home, A)
    const other = join(newHome(), '..')
    rmSync(join(home, '..'), { recursive: true })
    renameSync(other, join(home, '..'))
    expect((await start(home, A)).place).not.toBe(first.place)
  })
})

it.runIf(isPosix)('the warning names a symbolic link as the cause', async () => {
  const home = newHome()
  symlinkSync(join(newHome(), '..'), home)
  const { claim, warn } = await start(home, A)
  await claim('one')
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('is a symbolic link'))
})

describe.runIf(isPosix)(
  'a process keeps its claims in memory, and says so once, if its folder',
  () => {
    const faults = {
      'cannot be created': (home) => writeFileSync(home, ''),
      'is a symbolic link': (home) => symlinkSync(join(newHome(), '..'), home),
      'can be written by others': (home) => chmodSync(mkdirSync(home, { recursive: true }), 0o770),
      ...(process.getuid?.() !== 0 && { 'is read-only': (home) => mkdirSync(home, 0o500) }),
      ...(process.getuid?.() === 0 && {
        'belongs to another user': (home) => chownSync(mkdirSync(home, { recursive: true }), 1, 1),
      }),
    }

    it.each(Object.entries(faults))('%s', async (_name, spoil) => {
      const home = newHome()
      spoil(home)
      const { claim, location, warn } = await start(home, A)
      expect(warn).not.toHaveBeenCalled()
      expect(await claim('one')).toBe(true)
      expect(await claim('two')).toBe(false)
      expect(await location()).toBe('its own memory')
      expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('sqlite:PATH'))
    })
  },
)
