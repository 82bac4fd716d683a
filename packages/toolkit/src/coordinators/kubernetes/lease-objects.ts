import { hash, randomUUID } from 'node:crypto'
import { systemClock } from '@hearsay/memberlist/internal'
import { CLAIM_RETENTION_MS, type LeaseRequest } from '../../leases/store/lease-store.ts'
import { storedName } from '../records.ts'
import { type Api, type Caller, CONFLICT, NOT_FOUND } from './api.ts'

type Texts = Readonly<Record<string, string | undefined>>

/** One version of a Lease object. */
export interface LeaseRecord {
  readonly version: {
    readonly name: string
    readonly uid: string
    readonly resourceVersion: string
  }
  /**
   * A random id that changes only when hearsay writes the Lease. The resource version also changes
   * when other programs write it.
   */
  readonly writeId: string
  /**
   * Metadata that controllers have added is written back unchanged, or they would add it again
   * after each renewal.
   */
  readonly labels: Texts
  readonly annotations: Texts
  readonly ownerReferences: readonly object[]
  readonly finalizers: readonly string[]
  /** The holder's id, escaped by `storedName`. */
  readonly holder: string | undefined
  readonly token: bigint
  readonly durationMs: number
  /** When the lease expires, by the API server's clock. */
  readonly expiresAt: number
}

interface Write extends LeaseRequest {
  readonly durationMs: number
  /**
   * The fencing token. If it is undefined, the resource version of this write becomes the token.
   */
  readonly token?: bigint | undefined
}

interface LeaseObject {
  readonly metadata: LeaseRecord['version'] &
    Partial<Pick<LeaseRecord, 'labels' | 'annotations' | 'ownerReferences' | 'finalizers'>>
  readonly spec: { readonly holderIdentity?: string; readonly renewTime?: string }
}

const TOKEN = 'hearsay/token'
const WRITE = 'hearsay/write'
const DURATION = 'hearsay/duration-ms'
/**
 * A label with the expiry in seconds since the epoch, so that a label selector can find expired
 * Leases.
 */
const EXPIRES = 'hearsay/expires'

/** Reads Lease objects, and changes them only if they are still as they were read. */
export class LeaseObjects {
  private readonly api: Api
  private readonly app: string
  private readonly path: string

  constructor(api: Api, app: string) {
    this.api = api
    this.app = app
    this.path = api.pathOf('coordination.k8s.io', 'leases')
  }

  async read(name: string, caller: Caller): Promise<LeaseRecord | undefined> {
    const path = `${this.path}/${this.objectName(name)}`
    const call = { ...caller, method: 'GET', path, tolerated: [NOT_FOUND] } as const
    const object = await this.api.call<LeaseObject>(call)
    return object && recordOf(object)
  }

  /**
   * Writes a lease or claim. Returns undefined if the Lease has changed since `previous` was read.
   */
  async write(
    previous: LeaseRecord | undefined,
    { name, holder, durationMs, token }: Write,
    caller: Caller,
  ): Promise<LeaseRecord | undefined> {
    const now = this.api.clock.latest(systemClock.now())
    const labels = { [EXPIRES]: String(Math.ceil((now + durationMs) / 1_000)) }
    const annotations = { [DURATION]: String(durationMs), [TOKEN]: token?.toString() }
    const spec = {
      holderIdentity: storedName(holder),
      // Kubernetes requires exactly six decimals in the time, and a positive 32-bit number as the
      // duration.
      renewTime: new Date(now).toISOString().replace('Z', '000Z'),
      leaseDurationSeconds: Math.min(Math.ceil(durationMs / 1_000) || 1, 2 ** 31 - 1),
    }
    return await this.put(name, previous, { labels, annotations, spec }, caller)
  }

  /** Deletes a Lease. Returns false if it has changed or disappeared since it was read. */
  async delete(record: LeaseRecord, signal: AbortSignal): Promise<boolean> {
    const { uid, resourceVersion } = record.version
    const body = { preconditions: { uid, resourceVersion } }
    const answer = await this.api.call({ method: 'DELETE', ...this.targetOf(record), body, signal })
    return answer !== undefined
  }

  /** Deletes Leases that expired long ago, since Kubernetes never deletes a Lease by itself. */
  async sweep(signal: AbortSignal): Promise<void> {
    const before = this.api.clock.earliest(systemClock.now()) - CLAIM_RETENTION_MS
    if (!Number.isFinite(before)) return
    const selector = `${EXPIRES}<${Math.floor(before / 1_000)}`
    for (const object of await this.api.list<LeaseObject>(this.path, selector, signal)) {
      // Stop if the Lease has changed or is already gone. Another process is probably deleting the
      // same Leases, so leave the rest to that process.
      if (!(await this.delete(recordOf(object), signal))) return
    }
  }

  /**
   * Creates or replaces a Lease. Returns undefined if another write came first. A Lease that is
   * written without labels has no expiry label, so `sweep` never deletes it.
   */
  async put(
    name: string,
    previous: LeaseRecord | undefined,
    { labels, annotations, spec }: { labels?: Texts; annotations: Texts; spec?: object },
    caller: Caller,
  ): Promise<LeaseRecord | undefined> {
    const metadata = {
      // `version` includes the uid. Without it, a delayed PUT would recreate a Lease that has been
      // deleted.
      ...(previous?.version ?? { name: this.objectName(name) }),
      ownerReferences: previous?.ownerReferences,
      finalizers: previous?.finalizers,
      labels: { ...previous?.labels, ...labels },
      annotations: {
        ...previous?.annotations,
        ...annotations,
        'hearsay/app': storedName(this.app),
        'hearsay/name': storedName(name),
        // Make every write change something. Otherwise the Lease would keep its resource version,
        // and other processes would not see that it was renewed.
        [WRITE]: randomUUID(),
      },
    }
    const object = await this.api.call<LeaseObject>({
      ...caller,
      body: { metadata, spec: spec ?? {} },
      ...(previous === undefined
        ? { method: 'POST', path: this.path, tolerated: [CONFLICT] }
        : { method: 'PUT', ...this.targetOf(previous) }),
    })
    return object && recordOf(object)
  }

  private targetOf({ version }: LeaseRecord): { path: string; tolerated: number[] } {
    return { path: `${this.path}/${version.name}`, tolerated: [CONFLICT, NOT_FOUND] }
  }

  private objectName(name: string): string {
    return `hearsay-${hash('sha256', JSON.stringify([this.app, name]), 'hex').slice(0, 40)}`
  }
}

function recordOf({ metadata, spec }: LeaseObject): LeaseRecord {
  const { name, uid, resourceVersion, labels = {}, annotations = {} } = metadata
  const durationMs = Number(annotations[DURATION] ?? 0)
  return {
    version: { name, uid, resourceVersion },
    writeId: annotations[WRITE] ?? resourceVersion,
    labels,
    annotations,
    ownerReferences: metadata.ownerReferences ?? [],
    finalizers: metadata.finalizers ?? [],
    holder: spec.holderIdentity,
    token: BigInt(annotations[TOKEN] ?? resourceVersion),
    durationMs,
    expiresAt: new Date(spec.renewTime ?? 0).getTime() + durationMs,
  }
}
