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
 * @throws HearsayError ERR_DISCOVERY on a hosting platform whose other replicas this process cannot
 * find, unless a coordinator decides the claims. Tests and `next build` are exempt.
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
    if (!mayUseNetwork) throw refusal('Fly.io', `${NEEDS_KEY} ${SET_KEY}.`)
    return { by: 'addresses', addresses: [`${flyApp}.internal`], why: 'this is Fly.io' }
  }
  const platform = platforms.find(({ marker, isSwitch }) =>
    isSwitch ? /^(?:true|1)$/i.test(environment[marker] ?? '') : environment[marker] !== undefined,
  )
  if (platform === undefined) return hasCoordinator ? byCoordinator : byMachine
  const { name, nameVariable, advice } = platform
  const peers = nameVariable && environment[nameVariable]
  if (peers && mayUseNetwork) return { by: 'addresses', addresses: [peers], why: `this is ${name}` }
  if (hasCoordinator) {
    const warning =
      `On ${name} this process cannot find other replicas, so only claims, singletons and locks span them. ` +
      `If you need no more, set ${ALONE}. For topics and maps, the replicas must be able to reach each other, and need the same HEARSAY_KEY.`
    return { ...byMachine, warning }
  }
  throw refusal(name, peers ? `${NEEDS_KEY} ${SET_KEY}. ${MAY_BE_APART}` : advice)
}

function refusal(platform: string, advice: string): HearsayError {
  return new HearsayError(
    'ERR_DISCOVERY',
    `${platform} ${advice} A script or a CI job can run alone with ${ALONE}. A service with only that setting ` +
      'runs its jobs twice whenever two replicas are up, as the old and the new one are during a deploy.',
  )
}

const byCoordinator = { by: 'coordinator', why: 'the coordinator lists the peers' } as const
const byMachine = { by: 'machine', why: 'on this machine, in this checkout' } as const

interface Platform {
  readonly name: string
  /** An environment variable that the platform sets. */
  readonly marker: string
  /** Whether the platform sets the variable to true or 1. Programs use such a name too. */
  readonly isSwitch?: boolean
  /** The variable with a DNS name that lists all replicas. */
  readonly nameVariable?: string
  /** Continues a sentence that begins with the platform's name. */
  readonly advice: string
}

const SET_KEY = 'Set HEARSAY_KEY to the same key on all replicas'
/** With `join: []`, the workers on one machine would not meet, and would win the same claims. */
const ALONE = 'HEARSAY_JOIN=127.0.0.1'
const NEEDS_KEY = 'lists the other replicas, but this process may not join them without a key.'
const SET_COORDINATOR =
  "Set HEARSAY_COORDINATOR to a database's URL, so that claims, singletons and locks span all replicas."
const OR_COORDINATOR =
  'For claims, singletons and locks, set HEARSAY_COORDINATOR instead of HEARSAY_JOIN.'
const MAY_BE_APART =
  "If they cannot reach each other, as Render's background workers and free services cannot, set HEARSAY_COORDINATOR to a database's URL instead."
const UNLISTED =
  `does not tell a replica where the others are, so each would run the same jobs. ${SET_COORDINATOR} ` +
  'If they can reach each other, also give them the same HEARSAY_KEY.'
const APART =
  `cannot reach each other, so each would run the same jobs. ${SET_COORDINATOR} ` +
  'Leave HEARSAY_KEY unset, or a new replica waits for the others before it is ready.'
const SERVERLESS = `runs requests in processes that ${APART}`

/**
 * A platform that is built on another one sets that one's variables too, so it must come first:
 * Render and Railway before Kubernetes, and Azure Functions before App Service.
 */
const platforms: readonly Platform[] = [
  {
    name: 'Railway',
    marker: 'RAILWAY_REPLICA_ID',
    nameVariable: 'RAILWAY_PRIVATE_DOMAIN',
    advice: UNLISTED,
  },
  {
    name: 'Render',
    marker: 'RENDER',
    isSwitch: true,
    nameVariable: 'RENDER_DISCOVERY_SERVICE',
    advice: UNLISTED,
  },
  { name: 'Azure Container Apps', marker: 'CONTAINER_APP_REPLICA_NAME', advice: UNLISTED },
  {
    name: 'Kubernetes',
    marker: 'KUBERNETES_SERVICE_HOST',
    advice:
      'does not tell a pod where the others are. Make a headless Service for them with ' +
      `\`publishNotReadyAddresses: true\`, and set HEARSAY_JOIN to its name. ${SET_KEY}. ${OR_COORDINATOR}`,
  },
  {
    name: 'ECS',
    marker: 'ECS_CONTAINER_METADATA_URI_V4',
    advice:
      'does not tell a task where the others are. Turn on service discovery, and set HEARSAY_JOIN ' +
      `to the name that it gives them. ${SET_KEY}. ${OR_COORDINATOR}`,
  },
  {
    name: 'Heroku',
    marker: 'DYNO',
    advice: `runs dynos that ${APART} In a Private Space, they can meet, so set HEARSAY_KEY there.`,
  },
  { name: 'AWS Lambda', marker: 'AWS_LAMBDA_FUNCTION_NAME', advice: SERVERLESS },
  { name: 'Azure Functions', marker: 'FUNCTIONS_WORKER_RUNTIME', advice: SERVERLESS },
  { name: 'Vercel', marker: 'VERCEL', isSwitch: true, advice: SERVERLESS },
  { name: 'Netlify', marker: 'NETLIFY', isSwitch: true, advice: SERVERLESS },
  { name: 'Cloud Run', marker: 'K_SERVICE', advice: SERVERLESS },
  { name: 'Cloud Run', marker: 'CLOUD_RUN_WORKER_POOL', advice: UNLISTED },
  { name: 'Cloud Run', marker: 'CLOUD_RUN_JOB', advice: UNLISTED },
  { name: 'App Engine', marker: 'GAE_INSTANCE', advice: UNLISTED },
  { name: 'Azure App Service', marker: 'WEBSITE_INSTANCE_ID', advice: UNLISTED },
  { name: 'Nomad', marker: 'NOMAD_ALLOC_ID', advice: UNLISTED },
  { name: 'Cloud Foundry', marker: 'CF_INSTANCE_GUID', advice: UNLISTED },
]

/** Detects a test runner or a build, whose processes should not join those of other runs. */
export function testRunner(environment: Environment): string | undefined {
  if (environment['VITEST'] !== undefined) return 'Vitest'
  if (environment['JEST_WORKER_ID'] !== undefined) return 'Jest'
  // With `--test-isolation=none`, Node sets only the second variable.
  const nodeTest = environment['NODE_TEST_CONTEXT'] ?? environment['NODE_TEST_WORKER_ID']
  if (nodeTest !== undefined) return "Node's test runner"
  if (environment['NEXT_PHASE'] === 'phase-production-build') return 'next build'
  return environment['NODE_ENV'] === 'test' ? 'a test' : undefined
}
