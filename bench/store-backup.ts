// Backup, restore and restart of a large store, beside etcd.
//   npm run bench -- store-backup
//   npm run bench -- store-backup --keys 100000
import { BACKUPS, backupTable } from './store/backup.ts'
import { VALUE } from './store/calls.ts'
import { dataFolder } from './store/setup.ts'
import { Report, readFlags } from './support/report.mjs'

const TITLE = 'Backup, restore and restart'
const flags = readFlags(TITLE, { keys: [1_000_000, 'keys in the store; first a tenth as many'] })

const report = new Report(TITLE, flags, {
  setup: `one member with a data directory, and values of ${VALUE.length} bytes. A restore ends with a running server, and a restart follows a kill. The newcomer has no data directory`,
  figures: `the median of ${BACKUPS} backups of the same member, and one run for the other rows. The CPU time is that of the server and the command together. The peak is the resident memory, including mapped files`,
})
const [head, rows] = await backupTable(dataFolder(), [Math.ceil(flags.keys / 10), flags.keys])
report.plainTable(head, rows)
const [ours, etcd] = rows[0].slice(-2).map(Number)
report.keep(`backup of ${flags.keys}`, { ours, etcd })
report.finish()
