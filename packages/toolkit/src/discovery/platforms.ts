import { HearsayError } from '../common/errors.ts'
import { type Environment, readJoinAddresses } from '../config/readers.ts'
import type { Discovery } from './discovery.ts'

/** How this process discovers its peers. */
export type DiscoveryPlan =
  | { readonly by: 'addresses'; readonly addresses: readonly string[]; readonly why: string }
  | { readonly by: 'function'; readonly source: Discovery; readonly why: string }
  | { readonly by: 'coordinator'; readonly why: string }
  | { readonly by: 'machine'; readonly why: string; readonly warning?: string }
  | {
      readonly by: 'nobody'
      readonly why: string
      /**
       * True in a test or a build. Subscriptions and handlers then do not keep the process alive
       * while it has met no other member.
       */
      readonly isTest?: boolean
    }

export interface Circumstances {
  /** True if there is a gossip key, or `insecure` is set. */
  readonly mayUseNetwork: boolean
  readonly hasCoordinator: boolean
}

/**
 * Chooses the discovery method for `join: 'auto'` from the environment.
 * @throws HearsayError ERR_DISCOVERY on Kubernetes, ECS, Heroku and serverless platforms, if
 * neither HEARSAY_JOIN nor a coordinator is set. Tests and `next build` are exempt.
 */
export function discover(
  environment: Environment,
  { mayUseNetwork, hasCoordinator }: Circumstances,
): DiscoveryPlan {
  const { HEARSAY_JOIN: given, FLY_APP_NAME: flyApp } = environment
  if (given !== undefined && given !== '') {
    return {
      by: 'addresses',
      addresses: readJoinAddresses('HEARSAY_JOIN', [given]),
      why: 'HEARSAY_JOIN lists the peers',
    }
  }
  const runner = testRunner(environment)
  if (runner !== undefined) return { by: 'nobody', why: `${runner} is running`, isTest: true }
  if (hasCoordinator && mayUseNetwork) return byCoordinator
  if (flyApp !== undefined) {
    return { by: 'addresses', addresses: [`${flyApp}.internal`], why: 'this is Fly.io' }
  }
  // Check these platforms before Kubernetes, because they may run on Kubernetes and expose its
  // environment variables.
  for (const { platform, marker, nameVariable } of replicaPlatforms) {
    if (environment[marker] === undefined) continue
    const name = nameVariable && environment[nameVariable]
    if (!name) return isolatedOn(platform, hasCoordinator ? SET_KEY : SET_KEY_AND_SOURCE)
    if (!mayUseNetwork) return isolatedOn(platform, SET_KEY)
    return { by: 'addresses', addresses: [name], why: `this is ${platform}` }
  }
  for (const [variable, platform, advice] of platforms) {
    if (environment[variable] === undefined) continue
    if (hasCoordinator) return isolatedOn(platform, SET_KEY)
    throw new HearsayError('ERR_DISCOVERY', `${platform} ${advice}`)
  }
  // Check the general hosting platforms last. A serverless platform that is built on one of them
  // sets its variables too, and must be recognized first.
  for (const [variable, platform] of hostingPlatforms) {
    if (environment[variable] === undefined) continue
    return isolatedOn(platform, hasCoordinator ? SET_KEY : SET_KEY_AND_SOURCE)
  }
  return hasCoordinator ? byCoordinator : byMachine
}

const byCoordinator = { by: 'coordinator', why: 'the coordinator lists the peers' } as const
const byMachine = { by: 'machine', why: 'on this machine, in this checkout' } as const

const SET_KEY = 'Set HEARSAY_KEY to the same key on all replicas'
const SET_KEY_AND_SOURCE = `${SET_KEY}, and HEARSAY_JOIN or HEARSAY_COORDINATOR`

function isolatedOn(platform: string, advice: string): DiscoveryPlan {
  const warning =
    `On ${platform} this process cannot find other replicas, so each of them runs alone. ` +
    `${advice}. If there is only one replica, set \`join: []\`.`
  return { ...byMachine, warning }
}

interface ReplicaPlatform {
  readonly platform: string
  /** An environment variable that only this platform sets. */
  readonly marker: string
  /** The variable with a DNS name that lists all replicas. */
  readonly nameVariable?: string
}

/**
 * Platforms that run replicas, and may offer a DNS name that lists them. If that name cannot be
 * used, we warn instead of throwing, because a single replica must start without any setting.
 */
const replicaPlatforms: readonly ReplicaPlatform[] = [
  { platform: 'Railway', marker: 'RAILWAY_REPLICA_ID', nameVariable: 'RAILWAY_PRIVATE_DOMAIN' },
  { platform: 'Render', marker: 'RENDER', nameVariable: 'RENDER_DISCOVERY_SERVICE' },
  { platform: 'Azure Container Apps', marker: 'CONTAINER_APP_REPLICA_NAME' },
]

/**
 * Hosting platforms that do not list their replicas. On these we warn instead of throwing, because
 * a single replica must start without any setting.
 */
const hostingPlatforms: readonly (readonly [variable: string, platform: string])[] = [
  ['CLOUD_RUN_WORKER_POOL', 'a Cloud Run worker pool'],
  ['CLOUD_RUN_JOB', 'a Cloud Run job'],
  ['GAE_INSTANCE', 'App Engine'],
  ['WEBSITE_INSTANCE_ID', 'Azure App Service'],
  ['NOMAD_ALLOC_ID', 'Nomad'],
  ['CF_INSTANCE_GUID', 'Cloud Foundry'],
]

const SERVERLESS =
  'runs each request in a process that others cannot reach, so there is no cluster to join. ' +
  'Set `join: []` to run alone, or run this program on a server.'

const platforms: readonly (readonly [string, string, string])[] = [
  [
    'KUBERNETES_SERVICE_HOST',
    'Kubernetes',
    'does not tell a pod where the others are. Make a headless Service for them with ' +
      '`publishNotReadyAddresses: true`, and set HEARSAY_JOIN to its name.',
  ],
  [
    'ECS_CONTAINER_METADATA_URI_V4',
    'ECS',
    'does not tell a task where the others are. Turn on service discovery, and set HEARSAY_JOIN ' +
      'to the name that it gives them.',
  ],
  [
    'DYNO',
    'Heroku',
    'lets dynos reach each other only in a Private Space. There, set HEARSAY_JOIN to their DNS name. ' +
      'Elsewhere, set `join: []` to run alone.',
  ],
  ['AWS_LAMBDA_FUNCTION_NAME', 'AWS Lambda', SERVERLESS],
  ['FUNCTIONS_WORKER_RUNTIME', 'Azure Functions', SERVERLESS],
  ['VERCEL', 'Vercel', SERVERLESS],
  ['NETLIFY', 'Netlify', SERVERLESS],
  ['K_SERVICE', 'Cloud Run', SERVERLESS],
]

/** Detects a test runner or a build, whose processes should not join those of other runs. */
function testRunner(environment: Environment): string | undefined {
  if (environment['VITEST'] !== undefined) return 'Vitest'
  if (environment['JEST_WORKER_ID'] !== undefined) return 'Jest'
  if (environment['NODE_TEST_CONTEXT'] !== undefined) return "Node's test runner"
  if (environment['NEXT_PHASE'] === 'phase-production-build') return 'next build'
  return environment['NODE_ENV'] === 'test' ? 'a test' : undefined
}
