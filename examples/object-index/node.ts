// A storage node. It keeps objects as files, lists them in the index, and restores missing copies.
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { joinCluster } from 'hearsay'
import { COPIES, checksum, Objects } from './objects.ts'

const REPAIR_EVERY_MS = 1_000

const folder = process.argv[2]
await mkdir(folder, { recursive: true })

const cluster = await joinCluster()
const { name } = cluster.self
const objects = new Objects(cluster)
/** The functions that remove our objects from the index, by object id. */
const kept = new Map<string, { readonly sha256: string; readonly forget: () => void }>()

/** Encodes the id, because it may contain characters that a file name cannot. */
const fileOf = (id: string): string => join(folder, encodeURIComponent(id).replace(/^\./, '%2E'))
/** An empty file beside the object, whose name records the checksum that the object was written with. */
const recordOf = (id: string, sha256: string): string => `${fileOf(id)}#${sha256}`
const read = (id: string): Promise<Buffer | undefined> =>
  readFile(fileOf(id)).catch(() => undefined)

function announce(id: string, sha256: string): void {
  const former = kept.get(id)
  kept.set(id, { sha256, forget: objects.index.track(id, { node: name, sha256 }) })
  former?.forget()
}

function withdraw(id: string): void {
  kept.get(id)?.forget()
  kept.delete(id)
}

// A file may have been damaged while this node was down, so only a recorded checksum counts.
for (const file of await readdir(folder)) {
  if (file.includes('#')) continue
  const id = decodeURIComponent(file)
  const bytes = await read(id)
  const sha256 = bytes && checksum(bytes)
  if (sha256 !== undefined && existsSync(recordOf(id, sha256))) announce(id, sha256)
}

cluster.handle('put', async ({ id, bytes }: { id: string; bytes: Uint8Array }) => {
  const sha256 = checksum(bytes)
  await writeFile(recordOf(id, sha256), '')
  // Write a temporary file and rename it, so that a crash never leaves half an object.
  const part = join(folder, `#${randomUUID()}`)
  await writeFile(part, bytes)
  await rename(part, fileOf(id))
  announce(id, sha256)
})
cluster.handle('get', (id: string) => readFile(fileOf(id)))

/** Checks that each local object is intact, and that all its owners have a copy. */
async function repair(): Promise<void> {
  const copies = objects.copies()
  for (const [id, copy] of kept) {
    const bytes = await read(id)
    // A put has replaced the object in the meantime.
    if (kept.get(id) !== copy) continue
    if (bytes === undefined || checksum(bytes) !== copy.sha256) {
      withdraw(id)
      continue
    }
    const holders = new Set((copies.get(id) ?? []).map(({ node }) => node))
    const wanted = objects.nodes(id).map((node) => node.name)
    const missing = wanted.filter((node) => !holders.has(node))
    // One holder sends the missing copies. A node that is no longer an owner drops its copy last.
    if (missing.length > 0 && name === [...holders].sort()[0]) {
      await Promise.allSettled(missing.map((node) => cluster.ask(node, 'put', { id, bytes })))
    } else if (missing.length === 0 && wanted.length === COPIES && !wanted.includes(name)) {
      withdraw(id)
      for (const file of [fileOf(id), recordOf(id, copy.sha256)]) await rm(file, { force: true })
    }
  }
}

const again = async (): Promise<void> => {
  await repair()
  setTimeout(again, REPAIR_EVERY_MS)
}
await again()
