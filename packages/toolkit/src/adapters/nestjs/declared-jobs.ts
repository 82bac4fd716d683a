import { HearsayError } from '../../common/errors.ts'

/** The keys under which @nestjs/schedule keeps its metadata. It does not export them. */
export const TYPE = 'SCHEDULER_TYPE'
export const CRON = 'SCHEDULE_CRON_OPTIONS'
export const INTERVAL = 'SCHEDULE_INTERVAL_OPTIONS'

/** A method with `@OncePerCluster`. */
export interface Job {
  readonly key: string | symbol
  readonly name: string | ((instance: never) => string) | undefined
  /** The period of an `@Interval` job. Undefined for a `@Cron` job. */
  readonly intervalMs: number | undefined
  readonly isScheduled: boolean
}

/** The jobs that each class declares. */
export const jobsByPrototype = new WeakMap<object, Job[]>()

/**
 * Matches generated class names: short ones from a minifier, and those such as `Name$1` that a
 * bundler gives to duplicates.
 */
const GENERATED_NAME = /^.{0,3}$|\$\d+$/

/**
 * Returns an object's prototype chain. We read only prototypes, because a provider may be a proxy
 * that throws, or returns a value for any property.
 */
export function prototypesOf(instance: object): object[] {
  const prototype = Reflect.getPrototypeOf(instance)
  return prototype === null ? [] : [prototype, ...prototypesOf(prototype)]
}

/**
 * Returns the jobs of an instance. As in plain Nest, a method that a subclass overrides loses its
 * schedule.
 */
function jobsOf(instance: object): Job[] {
  const prototypes = prototypesOf(instance)
  const ownerOf = ({ key }: Job): object | undefined =>
    prototypes.find((each) => Object.hasOwn(each, key))
  return prototypes.flatMap(
    (each) => jobsByPrototype.get(each)?.filter((job) => ownerOf(job) === each) ?? [],
  )
}

/**
 * Names the jobs of each instance. Processes use a job's name to claim its runs. If two jobs share
 * a name and are due at the same time, only one of them would run. So duplicate names are refused.
 * @param instances maps each instance to the name of its module
 * @throws HearsayError ERR_CONFIG
 */
export function nameJobs(
  instances: ReadonlyMap<object, string>,
  warn: (text: string) => void,
): Map<object, Map<Job, string>> {
  const byInstance = new Map<object, Map<Job, string>>()
  const placeByName = new Map<string, string>()
  for (const [instance, moduleName] of instances) {
    const names = new Map<Job, string>()
    for (const job of jobsOf(instance)) {
      const method = `${instance.constructor.name}.${String(job.key)}`
      if (!job.isScheduled) throw new HearsayError('ERR_CONFIG', unscheduledText(method))
      const name =
        typeof job.name === 'function' ? job.name(instance as never) : (job.name ?? method)
      checkJobName(name)
      const place = `${method} in ${moduleName}`
      const other = placeByName.get(name)
      if (other !== undefined) throw new HearsayError('ERR_CONFIG', clashText(name, other, place))
      placeByName.set(name, place)
      if (job.name === undefined && GENERATED_NAME.test(instance.constructor.name)) {
        warn(generatedText(method))
      }
      names.set(job, name)
    }
    if (names.size > 0) byInstance.set(instance, names)
  }
  return byInstance
}

/** @throws HearsayError ERR_CONFIG */
export function checkJobName(name: unknown): void {
  if (typeof name === 'string' && name !== '') return
  throw new HearsayError('ERR_CONFIG', 'The name of a job must be text, and not empty.')
}

function unscheduledText(method: string): string {
  return (
    `${method} has @OncePerCluster, but neither @Cron nor @Interval. ` +
    'For a job that you add with addCronJob, use ClusterJobs.oncePerCluster.'
  )
}

function clashText(name: string, one: string, other: string): string {
  const both = one === other ? `two instances have ${one}` : `${one} and ${other}`
  return (
    `Two jobs are named ${name} (${both}), so only one would run when both are due. Provide the class ` +
    'once, or give each its own name: @OncePerCluster({ name: (instance) => instance.tenant }).'
  )
}

function generatedText(method: string): string {
  return (
    `The job ${method} seems to be named by a minifier or bundler. If the next build names it ` +
    'otherwise, it runs twice during that deploy. Name it with @OncePerCluster({ name }).'
  )
}
