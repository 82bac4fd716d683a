import { RESERVED } from '../../common/checks.ts'
import type { StoreRecord, StoreRegistry } from '../../leases/store/coordinator.ts'
import { type Api, unavailable } from './api.ts'
import type { LeaseObjects, LeaseRecord } from './lease-objects.ts'

const NAME = `${RESERVED}store`
const ESTABLISHED = 'hearsay/established'

/**
 * Keeps the record that identifies this lease store. The record is itself a Lease object, so the
 * pod needs no extra permission for it. That Lease's uid is the store's id.
 */
export class KubernetesRegistry implements StoreRegistry {
  private readonly objects: LeaseObjects
  private readonly location: string

  constructor(objects: LeaseObjects, { namespace, server }: Api) {
    this.objects = objects
    this.location = `the namespace ${namespace} at ${server}`
  }

  async read(signal: AbortSignal): Promise<StoreRecord> {
    const { version, annotations } = await this.find(signal)
    const isEstablished = annotations[ESTABLISHED] === 'true'
    return { id: version.uid, location: this.location, isEstablished }
  }

  async setEstablished(isEstablished: boolean, signal: AbortSignal): Promise<void> {
    const annotations = { [ESTABLISHED]: String(isEstablished) }
    const record = await this.find(signal)
    if (record.annotations[ESTABLISHED] === annotations[ESTABLISHED]) return
    const written = await this.objects.put(NAME, record, { annotations }, { signal })
    if (written === undefined) throw unavailable('a write to one Lease met a conflict')
  }

  private async find(signal: AbortSignal): Promise<LeaseRecord> {
    const { objects } = this
    return (
      (await objects.read(NAME, { signal })) ??
      (await objects.put(NAME, undefined, { annotations: {} }, { signal })) ??
      (await this.find(signal))
    )
  }
}
