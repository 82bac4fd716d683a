import '@nestjs/common'
import { expect, it } from 'vitest'
import { Jobs } from '../../src/adapters/nestjs/jobs.ts'
import { virtualCluster } from './virtual.ts'

class Reports {}
class Registry {
  readonly cronJobs = new Map()
  getCronJobs() {
    return this.cronJobs
  }
}

function application(cluster) {
  const registry = new Registry()
  const providers = new Map([['registry', { instance: registry }]])
  const jobs = new Jobs(cluster, new Map([['app', { providers, controllers: new Map() }]]))
  jobs.onModuleInit()
  return { jobs, registry }
}

it('claims a run that is due while Nest is still registering its job', async () => {
  const { members } = await virtualCluster(2)
  const job = { key: 'send', name: undefined, intervalMs: undefined }
  const cronTime = { realDate: true, source: { toMillis: () => 1_000 } }
  let runs = 0
  for (const { jobs, registry } of members.map(application)) {
    const running = jobs.run(job, new Reports(), () => runs++)
    registry.cronJobs.set('send', { context: job, cronTime })
    await running
  }
  expect(runs).toBe(1)
})

it('refuses a second job of the same name, which would lose its runs to the first', async () => {
  const { members } = await virtualCluster(1)
  const { jobs } = application(members[0])
  const run = () => jobs.run({ key: 'send', intervalMs: 1_000 }, new Reports(), () => undefined)
  await run()
  await expect(run()).rejects.toThrow('Two jobs are named Reports.send')
})
