import { HearsayError } from '../common/errors.ts'

/** How this process finds the others. */
export type Discovery =
  | { readonly by: 'addresses'; readonly addresses: readonly string[]; readonly why: string }
  | { readonly by: 'machine'; readonly why: string }
  | {
      readonly by: 'nobody'
      readonly why: string
      /** A test or a build is running, which has to end by itself. */
      readonly isTest?: boolean
    }

type Environment = Readonly<Record<string, string | undefined>>

/**
 * What `join: 'auto'` means here.
 * @throws HearsayError ERR_DISCOVERY: on a platform that does not tell processes of each other
 */
export function discover(environment: Environment): Discovery {
  const { HEARSAY_JOIN: given, FLY_APP_NAME: flyApp } = environment
  if (given !== undefined && given !== '') {
    return { by: 'addresses', addresses: splitList(given), why: 'HEARSAY_JOIN names them' }
  }
  const runner = testRunner(environment)
  if (runner !== undefined) return { by: 'nobody', why: `${runner} is running`, isTest: true }
  if (flyApp !== undefined) {
    return { by: 'addresses', addresses: [`${flyApp}.internal`], why: 'this is Fly.io' }
  }
  for (const [variable, platform, advice] of platforms) {
    if (environment[variable] !== undefined) {
      throw new HearsayError('ERR_DISCOVERY', `${platform} ${advice}`)
    }
  }
  return { by: 'machine', why: 'on this machine, in this checkout' }
}

export function splitList(text: string): string[] {
  return text
    .split(',')
    .map((each) => each.trim())
    .filter((each) => each !== '')
}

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

/** Signs of a test or a build, which should not meet processes of other runs. */
function testRunner(environment: Environment): string | undefined {
  if (environment['VITEST'] !== undefined) return 'Vitest'
  if (environment['JEST_WORKER_ID'] !== undefined) return 'Jest'
  if (environment['NODE_TEST_CONTEXT'] !== undefined) return "Node's test runner"
  if (environment['NEXT_PHASE'] === 'phase-production-build') return 'next build'
  return environment['NODE_ENV'] === 'test' ? 'a test' : undefined
}
