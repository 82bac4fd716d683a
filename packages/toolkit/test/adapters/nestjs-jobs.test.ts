import '@nestjs/common'
import { describe, expect, it } from 'vitest'
import { CRON, nameJobs, TYPE } from '../../src/adapters/nestjs/declared-jobs.ts'
import { Jobs } from '../../src/adapters/nestjs/jobs.ts'
import { OncePerCluster } from '../../src/adapters/nestjs/once-per-cluster.ts'
import { virtualCluster } from './virtual.ts'

class Registry {
  readonly cronJobs = new Map()
  getCronJobs() {
    return this.cronJobs
  }
}

function application(cluster) {
  const registry = new Registry()
  const providers = new Map([
    ['registry', { instance: registry, isDependencyTreeStatic: () => true }],
  ])
  const jobs = new Jobs(cluster, new Map([['app', { providers, controllers: new Map() }]]))
  jobs.onModuleInit()
  return { jobs, registry }
}

function cronJobAfter(tick: Date) {
  return { cronTime: { realDate: true, source: { toMillis: () => 1_000 } }, lastDate: () => tick }
}

describe('a scheduled NestJS job', () => {
  async function runsOf(fire) {
    const { members } = await virtualCluster(2)
    let runs = 0
    for (const { jobs, registry } of members.map(application)) {
      const add = (tick = new Date()) => registry.cronJobs.set('send', cronJobAfter(tick))
      await fire(
        jobs.oncePerCluster('send', () => runs++),
        add,
      )
    }
    return runs
  }

  it('runs once if its timer fires while Nest is still registering it', async () => {
    expect(await runsOf((onTick, add) => Promise.all([onTick(), add()]))).toBe(1)
  })

  it('runs once if a late timer fires twice in a row', async () => {
    expect(await runsOf((onTick, add) => Promise.all([add(), onTick(), onTick()]))).toBe(1)
  })

  it('runs in every process that calls it manually, even if that process skipped a scheduled execution an hour earlier', async () => {
    const skipped = new Date(Date.now() - 3_600_000)
    expect(await runsOf((onTick, add) => Promise.all([add(skipped), onTick()]))).toBe(2)
  })

  it('rejects with an explanation if it is not in the SchedulerRegistry', async () => {
    await expect(runsOf((onTick) => onTick())).rejects.toThrow(
      'send is not in the SchedulerRegistry',
    )
  })
})

describe('the name of a NestJS job', () => {
  async function declare(className: string, options?) {
    const Class = {
      [className]: class {
        send() {}
      },
    }[className]
    Reflect.defineMetadata(TYPE, 1, Class.prototype.send)
    Reflect.defineMetadata(CRON, {}, Class.prototype.send)
    OncePerCluster(options)(Class.prototype, 'send', {})
    await Promise.resolve()
    return Class
  }
  const warnings: string[] = []
  const namesOf = (...instances: object[]) => {
    warnings.length = 0
    const warn = (text) => warnings.push(text)
    const inModules = new Map(instances.map((each, index) => [each, `Module${index}`]))
    const byInstance = nameJobs(inModules, warn)
    return [...byInstance.values()].flatMap((names) => [...names.values()])
  }

  it("is the instance's class name plus the method name, and a subclass that overrides the method registers no job", async () => {
    const Reports = await declare('Reports')
    class Daily extends Reports {}
    class Manual extends Reports {
      override send() {}
    }
    expect(namesOf(new Reports(), new Daily(), new Manual())).toEqual([
      'Reports.send',
      'Daily.send',
    ])
    expect(warnings).toEqual([])
  })

  it('does not change when instrumentation wraps the method later', async () => {
    const Reports = await declare('Reports')
    Reports.prototype.send = () => undefined
    expect(namesOf(new Reports())).toEqual(['Reports.send'])
  })

  it('is rejected if two jobs share it', async () => {
    const [One, Other] = [await declare('Reports'), await declare('Reports')]
    expect(() => namesOf(new One(), new Other())).toThrow(
      '(Reports.send in Module0 and Reports.send in Module1)',
    )
    const Named = await declare('Cleaner', { name: 'clean' })
    class Orders extends Named {}
    expect(() => namesOf(new Named(), new Orders())).toThrow(
      '(Cleaner.send in Module0 and Orders.send in Module1)',
    )
  })

  it('is rejected if the name function does not return a string', async () => {
    const Sync = await declare('Sync', { name: ({ tenant }) => tenant })
    expect(() => namesOf(new Sync())).toThrow('must be text')
  })

  it.each(['t', 'Xe', '_a1', 'Reports$1', ''])(
    'causes a warning when it comes from the generated class name "%s", unless the job has an explicit name',
    async (name) => {
      namesOf(new (await declare(name))())
      expect(warnings).toEqual([expect.stringContaining('@OncePerCluster({ name })')])
      namesOf(new (await declare(name, { name: 'report' }))())
      expect(warnings).toEqual([])
    },
  )
})
