/** A change of the deployment, a fault, or one during the other. Afterwards the cluster must recover. */
export interface Episode {
  readonly change?: string
  readonly fault?: string
}

/** What a seed decides before anything runs. */
export interface Plan {
  /** How many processes start. */
  readonly size: number
  /** The most processes that ever run at once. */
  readonly most: number
  /** 1, or more than half of `most`. */
  readonly minimum: number
  readonly dnsLagMs: number
  /** How long DNS fails at the cold start. */
  readonly dnsOutageMs: number
  readonly hasKey: boolean
  readonly hasWrongClocks: boolean
  /** What a replacement keeps: nothing in a Deployment, the name in a StatefulSet, both on a VM. */
  readonly keeps: 'nothing' | 'name' | 'name and address'
  readonly episodes: readonly Episode[]
}
