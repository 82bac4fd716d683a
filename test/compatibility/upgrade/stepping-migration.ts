// Migrates the directory that is its argument. Once it has a lock, it prints a line before each call
// that can change a file, and waits for a line on stdin.
import { readSync, writeSync } from 'node:fs'
import { OldStore } from '../../../packages/kv/src/storage/migration/old-store.ts'
import { Folder } from '../../../packages/kv/src/storage/thread/folder.ts'
import { watchingFileCalls } from '../../../packages/kv/test/storage/migration/file-calls.ts'

const [directory] = process.argv.slice(2)
const folder = new Folder(directory, new OldStore(directory))
let step: number | undefined

function pause(isLast: boolean): void {
  writeSync(1, `${JSON.stringify({ step: step++, isLast })}\n`)
  readSync(0, new Uint8Array(1))
}

watchingFileCalls(
  (_, [sql]) => {
    if (step !== undefined) pause(false)
    else if (String(sql).includes('BEGIN EXCLUSIVE')) step = 0
  },
  () => folder.open(() => {}),
)
pause(true)
folder.close()
