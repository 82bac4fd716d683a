import { SetupError } from '../engine.ts'
import type { Api } from './api.ts'

const needed = [
  ...['get', 'list', 'create', 'update', 'delete'].map((verb) => {
    return { verb, group: 'coordination.k8s.io', resource: 'leases' }
  }),
  { verb: 'list', group: 'discovery.k8s.io', resource: 'endpointslices' },
]

/** Reports all missing permissions at startup, instead of one at a time as each is first needed. */
export async function checkPermissions(api: Api, signal: AbortSignal): Promise<void> {
  const { namespace } = api
  const reviews = await Promise.all(
    needed.map((permission) =>
      api.call<{ status: { allowed: boolean } }>({
        method: 'POST',
        path: '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
        body: { spec: { resourceAttributes: { ...permission, namespace } } },
        // A hardened cluster may forbid the access review itself.
        tolerated: [403],
        signal,
      }),
    ),
  )
  const missing = needed.filter((_, index) => reviews[index]?.status.allowed === false)
  if (missing.length === 0) return
  const actions = missing.map(({ verb, resource }) => `${verb} ${resource}`).join(', ')
  throw new SetupError(
    `This pod's service account needs a Role in the namespace ${namespace} that lets it ${actions} (see hearsay's deploy/coordinator-role.yaml).`,
  )
}
