import { dataUses } from './data.ts'
import { leaseUses } from './leases.ts'
import { limiterUses } from './limiters.ts'
import { memberUses } from './members.ts'
import { messageUses } from './messages.ts'
import type { Uses } from './scene.ts'

/** Every feature and adapter, once for each option that changes its protocol. */
export const uses: Uses = {
  ...memberUses,
  ...messageUses,
  ...dataUses,
  ...limiterUses,
  ...leaseUses,
}
