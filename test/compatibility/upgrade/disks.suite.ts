// The last release and this checkout take turns on one directory.
import { execFileSync } from 'node:child_process'
import {
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statfsSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  hashesOf,
  OldDirectory,
} from '../../../packages/kv/test/storage/migration/old-directory.ts'
import { copyFolder } from '../../support/copy-folder.ts'
import {
  Agent,
  defer,
  hearsayOf,
  ON_SOURCES,
  Process,
  type Program,
  root,
  run,
  startAgent,
  startProgram,
  temporaryFolder,
  until,
} from '../../support/index.ts'
import { isIsolated } from '../../support/isolation.ts'
import { slowCases, slowIt, variants } from '../../support/variants.ts'
import { buildLastRelease } from './release.ts'

const MIB = 1_048_576
const checkouts = { head: root, last: await buildLastRelease() }

const startUser = (checkout: string) =>
  startProgram(new URL('disk-user.mjs', import.meta.url), { args: [checkout] })
const startUsers = () => Promise.all([startUser(checkouts.last), startUser(checkouts.head)])

const intact = (entries: object) => ({ entries, isDamaged: false })

/** Each session leaves a table of LevelDB, and the last one a log. */
async function store(user: Program, directory: string, sessions: object[][]) {
  for (const batches of sessions) {
    await user.call('open', directory)
    for (const batch of batches) await user.call('write', batch)
    await user.call('close')
  }
}

function copyOf(directory: string): string {
  const copy = temporaryFolder()
  copyFolder(directory, copy)
  return copy
}

/** Mounts a small disk, and returns a function that fills it up to this many free bytes. */
function mountSmallDisk(folder: string): (freeBytes: number) => void {
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=256m', 'tmpfs', folder])
  defer(() => execFileSync('umount', ['--lazy', folder]))
  return (freeBytes) => {
    rmSync(join(folder, 'filler'), { force: true })
    const { bavail, bsize } = statfsSync(folder)
    execFileSync('fallocate', ['-l', `${bavail * bsize - freeBytes}`, join(folder, 'filler')])
  }
}

describe("A store's directory", () => {
  it('is refused while the last release has it open, also from another container', async () => {
    const [[last, head], directory] = [await startUsers(), temporaryFolder()]
    await last.call('open', directory)
    await last.call('write', { a: '1' })
    await expect(head.call('open', directory)).rejects.toThrow('in use by another process (')
    rmSync(join(directory, 'owner'))
    await expect(head.call('open', directory)).rejects.toThrow('in use by another process or')
    await last.call('write', { b: '2' })
    await last.kill()
    expect(await head.call('read', directory)).toEqual(intact({ a: '1', b: '2' }))
  })

  it('keeps the last release out at every step of its migration, and is whole after a kill there', async () => {
    const [[last, head], directory] = [await startUsers(), temporaryFolder()]
    const entries = { a: '1', b: '2' }
    await store(last, directory, [[{ a: '1' }], [{ b: '2' }]])
    const program = join(import.meta.dirname, 'stepping-migration.ts')
    const migration = new Process([process.execPath, ...ON_SOURCES, program, directory])
    const formats = new Set<string>()
    for (let step = 0, isLast = false; !isLast; step++) {
      ;({ isLast } = await migration.event({ step }))
      await expect(last.call('read', directory)).rejects.toThrow(/in use|later version/)
      await expect(last.call('readLate', directory)).rejects.toThrow('in use')
      const killed = copyOf(directory)
      const [format, before] = [readFileSync(join(killed, 'format'), 'utf8'), hashesOf(killed)]
      formats.add(format)
      if (format === '2\n') expect(await last.call('read', killed)).toEqual(intact(entries))
      else {
        await expect(last.call('read', killed)).rejects.toThrow('later version')
        expect(hashesOf(killed)).toEqual(before)
      }
      expect(await head.call('read', killed)).toEqual(intact(entries))
      migration.writeLine('')
    }
    expect([await migration.ended, ...formats]).toEqual([0, '2\n', '3\n'])
    expect(await head.call('read', directory)).toEqual(intact(entries))
  })

  it.skipIf(!isIsolated).each(slowCases([100, 33_800]))(
    'is only read while the disk lacks room, and migrates with the room that it asks for (values of %i bytes)',
    async (bytes) => {
      const [[last, head], disk] = [await startUsers(), temporaryFolder()]
      const [leaveFree, directory] = [mountSmallDisk(disk), join(disk, 'kv')]
      const keys = Array.from({ length: 1_000 }, (_, index) => `key ${index}`)
      const entries = Object.fromEntries(keys.map((key) => [key, ''.padEnd(bytes, key)]))
      const batches = keys.flatMap((_, index) =>
        index % 100 > 0
          ? []
          : Object.fromEntries(Object.entries(entries).slice(index, index + 100)),
      )
      await store(last, directory, [batches, []])
      let neededBytes = 0
      for (const freeBytes of [0, 8 * MIB]) {
        leaveFree(freeBytes)
        const before = hashesOf(directory)
        expect(await head.call('open', directory)).toEqual(intact(entries))
        const refusal = await head.call('write', { more: '1' }).then(String, String)
        neededBytes = MIB * Number(/migration to a new format needs (\d+) MiB/.exec(refusal)?.[1])
        await head.call('close')
        expect(hashesOf(directory)).toEqual(before)
      }
      expect(neededBytes).toBeLessThan(1.1 * keys.length * (bytes + 20) + 13 * MIB)
      expect(await last.call('read', copyOf(directory))).toEqual(intact(entries))
      await head.call('open', directory)
      rmSync(join(directory, 'owner'))
      await expect(last.call('read', directory)).rejects.toThrow('in use')
      leaveFree(neededBytes)
      await head.call('write', { more: '1' })
      await head.call('close')
      expect(await head.call('read', directory)).toEqual(intact({ ...entries, more: '1' }))
    },
  )

  it.skipIf(!isIsolated)(
    'opens whole after the last release has made its tables sparse',
    async () => {
      const [[last, head], disk] = [await startUsers(), temporaryFolder()]
      const [leaveFree, directory] = [mountSmallDisk(disk), join(disk, 'kv')]
      // The last release itself might compact the dead value before the disk is full.
      const old = await new OldDirectory().write([{ edead: 'x'.repeat(6 * MIB), ekept: '1' }])
      await old.write([{ edead: undefined }])
      copyFolder(old.path, directory)
      leaveFree(0)
      await last.call('open', directory)
      await last.call('write', { more: '1' })
      await last.kill()
      const files = readdirSync(join(directory, 'entries'))
      const stats = files.map((name) => statSync(join(directory, 'entries', name)))
      expect(stats.some(({ size, blocks }) => size > MIB + 512 * blocks)).toBe(true)
      leaveFree(100 * MIB)
      expect(await head.call('read', directory)).toEqual(intact({ kept: '1', more: '1' }))
    },
  )

  slowIt('gives no less after damage than the last release saves from it', async () => {
    const [[last, head], original] = [await startUsers(), temporaryFolder()]
    // A value begins with the number of its write.
    const changes = await fc.sample(fc.tuple(fc.nat(299), fc.nat(4)), { numRuns: 1_800, seed: 1 })
    const writes = changes.map(([key, kind], number) => [
      `key ${key}`,
      kind === 0 ? undefined : `${number} `.padEnd(kind ** 4, '-'),
    ])
    const batchAt = (start: number) => Object.fromEntries(writes.slice(start, start + 20))
    const sessions = [0, 600, 1_200].map((start) =>
      Array.from({ length: 30 }, (_, index) => batchAt(start + 20 * index)),
    )
    await store(last, original, sessions)
    const truth = Object.fromEntries(writes)
    const written = new Set(writes.map(String))
    const ageOf = (value = '-1') => Number.parseInt(value, 10)

    const names = Object.keys(hashesOf(original)).filter((name) => !/LOG|format/.test(name))
    const place = fc.oneof(fc.noBias(fc.nat()), fc.integer({ min: -400, max: -1 }))
    const kind = fc.constantFrom('flip', 'flip', 'flip', 'zeros', 'cut', 'remove')
    const damage = fc.tuple(kind, fc.constantFrom(...names.sort()), place)
    const damages = fc.uniqueArray(damage, {
      minLength: 1,
      maxLength: 2,
      selector: ([, name]) => name,
    })
    for (const faults of await fc.sample(damages, { numRuns: 80, seed: 1 })) {
      const directory = copyOf(original)
      for (const [how, name, at] of faults) harm(join(directory, name), how, at)
      const theirs = await last.call('read', copyOf(directory))
      const ours = await head.call('read', directory)
      // A second fault can lose the deletion of a key in a cut table, of which the last release saves nothing.
      const worse = Object.keys(truth).filter((key) =>
        truth[key] === undefined
          ? faults.length === 1 && key in ours.entries && !(key in theirs.entries)
          : ageOf(ours.entries[key]) < ageOf(theirs.entries[key]),
      )
      const invented = Object.entries(ours.entries).filter((pair) => !written.has(String(pair)))
      expect({ faults, worse, invented }).toEqual({ faults, worse: [], invented: [] })
      if (!theirs.isDamaged) expect([faults, ours]).toEqual([faults, theirs])
      else if (!ours.isDamaged) expect([faults, ours.entries]).toEqual([faults, truth])
    }
  })
})

/** @param place counts from the end if it is negative */
function harm(path: string, how: string, place: number): void {
  const file = readFileSync(path)
  const at = ((place % file.length) + file.length) % file.length
  if (how === 'flip') file[at] ^= 1 << (place & 7)
  if (how === 'zeros') file.fill(0, at, Math.min(file.length, at + 512))
  writeFileSync(path, file)
  if (how === 'cut') truncateSync(path, at)
  if (how === 'remove') rmSync(path)
}

const WIRES = variants('native', 'go-example')

describe.each(WIRES)("An agent's data directory with --kv %s", (wire) => {
  const folder = wire === 'native' ? 'kv' : `kv-${wire}`
  const options = (version: 'head' | 'last') => ({ hearsay: hearsayOf(checkouts[version]) })
  const valueAt = async (agent: Agent, key: string) => (await agent.fetch(`/v1/kv/${key}`)).text()
  const put = async (agent: Agent, key: string) =>
    expect((await agent.fetch(`/v1/kv/${key}`, { method: 'PUT', body: key })).ok).toBe(true)

  it('has one user at a time, and rolls back by the steps of the manual', async () => {
    const directory = temporaryFolder()
    const flags = ['--name', 'a', '--kv', wire, '--data-dir', directory]
    const expectRefused = async (version: 'head' | 'last', text: string) => {
      const agent = new Agent(flags, options(version))
      expect(await agent.ended).not.toBe(0)
      expect(agent.output).toContain(text)
    }
    for (const [running, other] of [['last', 'head'] as const, ['head', 'last'] as const]) {
      const agent = await startAgent(flags, options(running))
      // An agent in another container is noticed by the kernel's lock alone.
      for (const name of ['agent.pid', 'agent.started', `${folder}/owner`]) {
        rmSync(join(directory, name))
      }
      await expectRefused(other, 'which another agent uses')
      await put(agent, running)
      expect(await agent.stop()).toBe(0)
    }
    const before = hashesOf(join(directory, folder))
    await expectRefused('last', 'written by a later version of hearsay')
    expect(hashesOf(join(directory, folder))).toEqual(before)

    const file = join(temporaryFolder(), 'keys.ndjson')
    const head = await startAgent(flags)
    await run([...hearsayOf(), 'kv', 'export', file, '--http', head.http])
    await head.stop()
    renameSync(join(directory, folder), join(directory, `${folder}-0.17`))
    const last = await startAgent(flags, options('last'))
    await run([...options('last').hearsay, 'kv', 'import', file, '--http', last.http])
    expect([await valueAt(last, 'last'), await valueAt(last, 'head')]).toEqual(['last', 'head'])
  })

  it.skipIf(!isIsolated)(
    'serves reads, says what its migration needs, and migrates once it has that',
    async () => {
      const disk = temporaryFolder()
      const leaveFree = mountSmallDisk(disk)
      const flags = ['--name', 'a', '--kv', wire, '--data-dir', disk]
      const last = await startAgent(flags, options('last'))
      await put(last, 'old')
      await last.stop()
      leaveFree(MIB)
      const head = await startAgent(flags)
      expect(await valueAt(head, 'old')).toBe('old')
      await head.printed('the migration to a new format needs')
      expect((await head.fetch('/readyz')).status).toBe(503)
      leaveFree(20 * MIB)
      await until(
        'the migration',
        () => readFileSync(join(disk, folder, 'format'), 'utf8') === '3\n',
      )
      await put(head, 'new')
    },
  )
})
