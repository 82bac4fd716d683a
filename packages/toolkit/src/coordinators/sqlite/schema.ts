import type { DatabaseSync } from 'node:sqlite'
import { SetupError } from '../engine.ts'

/** "hrsy", which marks the file as hearsay's in its header. */
const APPLICATION_ID = 0x68_72_73_79
const FORMAT = 1

/**
 * `until` is the expiry in ms since the epoch, and `ttl` is the duration that it was computed from.
 * Claims have their own table, so that the unsynced writes of leases stay away from their pages.
 * `token_floor` keeps tokens growing if a lease's row is swept and the clock is then set back.
 */
const CREATE = `BEGIN IMMEDIATE;
  CREATE TABLE IF NOT EXISTS claims (app TEXT, name TEXT, holder TEXT, ttl INTEGER, until INTEGER,
    PRIMARY KEY (app, name)) STRICT, WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS claims_by_expiry ON claims (until);
  CREATE TABLE IF NOT EXISTS leases (app TEXT, name TEXT, holder TEXT, token INTEGER, ttl INTEGER,
    until INTEGER, PRIMARY KEY (app, name)) STRICT, WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS members (app TEXT, name TEXT, address TEXT, ttl INTEGER, until INTEGER,
    PRIMARY KEY (app, name)) STRICT, WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS stores (app TEXT PRIMARY KEY, random TEXT, established INTEGER) STRICT;
  CREATE TABLE IF NOT EXISTS sweep (id INTEGER PRIMARY KEY, at INTEGER, token_floor INTEGER) STRICT;
  INSERT OR IGNORE INTO sweep VALUES (0, 0, 0);
  CREATE TRIGGER IF NOT EXISTS keep_token AFTER DELETE ON leases
    BEGIN UPDATE sweep SET token_floor = max(token_floor, old.token); END;
  PRAGMA application_id = ${APPLICATION_ID}; PRAGMA user_version = ${FORMAT};
  COMMIT`

const INSPECT = `SELECT application_id AS id, user_version AS format,
  (SELECT count(*) FROM sqlite_schema) AS tables FROM pragma_application_id, pragma_user_version`

/**
 * Configures a new connection, and creates the tables in an empty file.
 * @param syncsEveryWrite whether SQLite itself waits for the disk
 * @throws SetupError if the file holds another database, which is then left untouched
 */
export function setUp(db: DatabaseSync, location: string, syncsEveryWrite: boolean): void {
  const [{ id, format, tables }] = db.prepare(INSPECT).all()
  if (tables !== 0 && id !== APPLICATION_ID) {
    throw new SetupError(
      `hearsay needs a database of its own, but ${location} has another program's tables. Name a new file in HEARSAY_COORDINATOR.`,
    )
  }
  if (tables !== 0 && format !== FORMAT) {
    throw new SetupError(
      `A later release of hearsay wrote ${location}. Upgrade this process, or name a new file in HEARSAY_COORDINATOR.`,
    )
  }
  // A rollback journal keeps all state in one file. With a write-ahead log, the processes would go
  // on writing to the log after a temp-file cleaner had deleted it.
  db.exec(`PRAGMA journal_mode = PERSIST; PRAGMA synchronous = ${syncsEveryWrite ? 'FULL' : 'OFF'}`)
  if (tables === 0) db.exec(CREATE)
}
