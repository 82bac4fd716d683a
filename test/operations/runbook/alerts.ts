import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { Process } from '../../support/index.ts'

const rulesFile = new URL('../../../deploy/prometheus/hearsay.rules.yml', import.meta.url)
const folder = '/run/prometheus'
const listen = '127.0.0.1:9090'

interface Alert {
  readonly state: 'pending' | 'firing'
  readonly labels: Readonly<Record<string, string>>
}

/** A real Prometheus with the rules of deploy/, only that nothing has to last half a minute. */
export class Alerts {
  /** By the code of the verdict. */
  private readonly names: ReadonlyMap<string, string>

  constructor(targets: readonly string[], token: string) {
    const rules = readFileSync(fileURLToPath(rulesFile), 'utf8')
    const pairs = rules.matchAll(/- alert: (\w+)\n\s+expr: .*hearsay_verdict\{.*code="([\w-]+)"/g)
    this.names = new Map([...pairs].map(([, name = '', code = '']) => [code, name]))
    mkdirSync(folder, { recursive: true })
    writeFileSync(`${folder}/rules.yml`, rules.replaceAll(/ for: \w+/g, ' for: 1s'))
    const job = {
      job_name: 'hearsay',
      authorization: { credentials: token },
      static_configs: [{ targets }],
    }
    const times = { scrape_interval: '2s', scrape_timeout: '2s', evaluation_interval: '1s' }
    const configuration = { global: times, rule_files: ['rules.yml'], scrape_configs: [job] }
    writeFileSync(`${folder}/prometheus.yml`, JSON.stringify(configuration))
    new Process([
      'prometheus',
      `--config.file=${folder}/prometheus.yml`,
      `--storage.tsdb.path=${folder}/data`,
      `--web.listen-address=${listen}`,
      '--log.level=error',
    ])
  }

  /** The alert for that verdict, if it fires. */
  async firing(code: string): Promise<string | undefined> {
    const name = this.names.get(code)
    if (name === undefined) throw new Error(`There is no alert for ${code}.`)
    const response = await fetch(`http://${listen}/api/v1/alerts`)
    const { data } = (await response.json()) as { data: { alerts: readonly Alert[] } }
    const found = data.alerts.find(
      ({ labels, state }) => labels['alertname'] === name && state === 'firing',
    )
    return found && name
  }
}
