// One replica: reads its settings, joins the others, and serves until it gets a signal.
import { joinCluster } from 'hearsay'
import { createCoordinator } from 'hearsay/node-cron'
import cron from 'node-cron'
import { createApp } from './app.ts'
import { openChat } from './chat.ts'
import { Database } from './database.ts'
import { Sessions } from './sessions.ts'

function setting(name: string, fallback?: string): string {
  const value = process.env[name] || fallback
  if (value !== undefined) return value
  console.error(`Set the variable ${name}.`)
  return process.exit(2)
}

const databaseUrl = setting('DATABASE_URL')
const coordinator = setting('HEARSAY_COORDINATOR', databaseUrl)
const sessions = new Sessions(setting('SESSION_SECRET'))

// `app` names the cluster, and must never change. The key comes from HEARSAY_KEY.
const cluster = await joinCluster({ app: 'chat', coordinator })
const database = new Database(databaseUrl, { isCoordinator: coordinator === databaseUrl })
await cluster.lock('migration', () => database.migrate(), { timeoutMs: 60_000 })

const app = await createApp({ cluster, accounts: database, sessions, logger: true })
const online = openChat(app.server, cluster, sessions)

// Every replica schedules the job, and one of them gets each run.
const report = cron.schedule(
  setting('REPORT_SCHEDULE', '* * * * *'),
  async ({ date }) => {
    await database.writeReport(date, online.list().length)
    app.log.info({ due: date }, 'report written')
  },
  { name: 'report', distributed: true, runCoordinator: createCoordinator({ cluster }) },
)

cluster.shutDownOnSignal(app, {
  // The load balancer needs this long to notice that /ready fails.
  delayMs: Number(setting('SHUTDOWN_DELAY_MS', '5000')),
  beforeLeave: () => report.stop(),
  afterLeave: () => database.close(),
})
await app.listen({ host: setting('HOST', '0.0.0.0'), port: Number(setting('PORT', '3000')) })
