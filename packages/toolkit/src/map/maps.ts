import * as kv from '@hearsay/kv/internal'
import { HearsayError } from '../common/errors.ts'
import { Named } from '../common/named.ts'
import type { Feature } from '../node/feature.ts'
import type { ClusterNode } from '../node/node.ts'
import type { PlainMember } from '../runtime/member/messages.ts'
import { ReplicatedMap, type SetOptions } from './replicated-map.ts'
import { decodeStored } from './stored-value.ts'

/** How long a write waits at most until another process has it. */
const HELD_MS = 1_000

/** A write, as the replica reports it. */
interface Write {
  readonly key: string
  readonly digest: number
  readonly value?: Uint8Array | undefined
}

/** Writes that no other process has yet. */
interface Unheld {
  readonly held: Promise<void>
  readonly settle: () => void
}

/**
 * The maps of this process. They share one replica, which every process has as soon as it joins. So
 * values outlive the process that wrote them, and a new process has them at once.
 */
export class Maps implements Feature {
  private readonly node: ClusterNode
  private readonly byPrefix = new Named<ReplicatedMap>()
  private driver: kv.ReplicaDriver | undefined
  /** Changes that listeners do not know yet. */
  private untold: (() => void)[] = []
  /**
   * Calls that wait until another process has their write. Bound: the replica's limit for such
   * writes.
   */
  private readonly unheld = new Map<number, Unheld>()
  private isClosing = false

  constructor(node: ClusterNode) {
    this.node = node
  }

  async start(): Promise<void> {
    const { clock, random, requests, membership, self } = this.node
    const driver = await kv.ReplicaDriver.open(kv.defaultKvSettings, undefined, { clock, random })
    this.driver = driver
    const warnings = new kv.Warnings(
      () => clock.now(),
      ({ text }) => this.node.logger.warn(text),
    )
    driver.listen({
      happened: (event) => {
        if (event.type === 'put') this.changed(event.write)
        else if (event.type === 'delete' || event.type === 'expire') this.changed(event.write)
        else if (event.type === 'confirmed') this.unheld.get(event.write.digest)?.settle()
        else if (event.type === 'warning') warnings.warn(event.warning.code, event.warning.text)
      },
      refusalChanged: () => undefined,
    })
    requests.handle(kv.MAP_QUESTION, (message: Uint8Array, { from }) => {
      driver.heard(from, message)
    })
    driver.start(self.name, (member, data) =>
      requests.request(member, kv.MAP_QUESTION, data).catch(() => undefined),
    )
    const present = ({ name, linkPort, keepsMaps }: PlainMember): void => {
      if (keepsMaps && linkPort > 0) driver.present(name)
    }
    for (const member of membership.peers) present(member)
    membership.present.add(present)
    membership.absent.add((name) => driver.absent(name))
  }

  /** Whether we have everything that the others had, except for those that are lost. */
  isSynced(): boolean {
    const others = this.driver?.replica.peers.speakers ?? []
    return others.every(({ name, isCaughtUpWith }) => isCaughtUpWith || this.node.isLost(name))
  }

  get(name: string): ReplicatedMap {
    const prefix = prefixOf(name)
    const known = this.byPrefix.get(prefix)
    if (known !== undefined) return known
    const map: ReplicatedMap = new ReplicatedMap<unknown>(
      name,
      (...write) => this.write(...write),
      () => {
        this.byPrefix.keep(prefix, map)
      },
      (error) => {
        this.node.logger.warn(`A listener of the map "${name}" failed: ${String(error)}`)
      },
    )
    this.byPrefix.keep(prefix, map)
    for (const { key, value } of this.driver?.replica.state.entries.values() ?? []) {
      if (value !== undefined && key.startsWith(prefix)) {
        map.changed(key.slice(prefix.length), decodeStored(value))
      }
    }
    return map
  }

  /** The process is exiting: hands this turn's writes to the sockets. */
  flush(): void {
    this.driver?.saver.save()
  }

  /** Refuses further writes. Resolves when another process has the earlier ones. */
  async stop(): Promise<void> {
    this.isClosing = true
    await Promise.all(Array.from(this.unheld.values(), ({ held }) => held))
    await this.driver?.close()
  }

  private async write(
    map: string,
    key: string,
    value: Uint8Array | undefined,
    { ttlMs = 0 }: SetOptions,
  ): Promise<void> {
    const { driver } = this
    if (driver === undefined || this.isClosing) {
      const text = `This process has left the cluster, so "${map}" cannot be changed.`
      throw new HearsayError('ERR_CLOSED', text)
    }
    const stored = prefixOf(map) + checkedKey(key)
    checkSizes(kv.kvLimits, stored, value)
    const { replica } = driver
    const acks = replica.peers.speakers.length === 0 || replica.confirmations.isFull ? 0 : 1
    const options = { ttlMs: checkedTtl(ttlMs, kv.kvLimits.ttlMs), acks, isTraced: false }
    let write: ReturnType<typeof replica.write>
    try {
      write = replica.write(driver.instant(), stored, value, options)
    } catch (cause) {
      const text = 'The maps of this cluster are full. Nothing changed. Delete what is not needed.'
      throw new HearsayError('ERR_TOO_LARGE', text, cause)
    }
    if (acks > 0) await this.node.keepAlive.during(this.untilHeld(write))
    replica.confirmations.settled(write)
  }

  private async untilHeld({ digest }: Write): Promise<void> {
    let settle = (): void => undefined
    const held = new Promise<void>((resolve) => {
      const cancel = this.node.clock.after(HELD_MS, resolve)
      settle = () => {
        cancel()
        resolve()
      }
    })
    this.unheld.set(digest, { held, settle })
    await held
    this.unheld.delete(digest)
  }

  /**
   * Called from within the replica. Listeners may want to call it themselves, so they run later.
   */
  private changed({ key, value }: Write): void {
    const end = key.indexOf('/') + 1
    const map = this.byPrefix.get(key.slice(0, end))
    const tell = map?.changed(key.slice(end), value && decodeStored(value))
    if (tell === undefined) return
    if (this.untold.length === 0) {
      queueMicrotask(() => {
        const untold = this.untold
        this.untold = []
        for (const each of untold) each()
      })
    }
    this.untold.push(tell)
  }
}

/** The prefix for the keys of a map. Any name is possible. */
function prefixOf(name: string): string {
  return `${encodeURIComponent(name)}/`
}

function checkedKey(key: unknown): string {
  if (typeof key === 'string' && key.isWellFormed()) return key
  throw new HearsayError('ERR_CONFIG', `A key must be text, not: ${String(key).slice(0, 50)}`)
}

function checkSizes(
  { keyBytes, valueBytes }: { readonly keyBytes: number; readonly valueBytes: number },
  key: string,
  value: Uint8Array | undefined,
): void {
  const keyLength = Buffer.byteLength(key)
  const what =
    keyLength > keyBytes
      ? `The key has ${keyLength} bytes with the name of its map, and may have ${keyBytes}`
      : `The value has ${value?.length} bytes, and may have ${valueBytes}`
  if (keyLength <= keyBytes && (value?.length ?? 0) <= valueBytes) return
  throw new HearsayError('ERR_TOO_LARGE', `${what}. Nothing changed.`)
}

function checkedTtl(ttlMs: number, most: number): number {
  if (ttlMs >= 0 && ttlMs <= most) return ttlMs
  throw new HearsayError('ERR_CONFIG', `ttlMs is ${ttlMs}; it must be a time in milliseconds.`)
}
