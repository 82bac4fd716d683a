import { Inject } from '@nestjs/common'

/** The cluster's injection token, for `app.get()` and for `overrideProvider()` in tests. */
export const CLUSTER_TOKEN = 'hearsay:cluster'

/** Injects the `Cluster` into a constructor parameter or a property. */
export function InjectCluster(): PropertyDecorator & ParameterDecorator {
  return Inject(CLUSTER_TOKEN)
}
