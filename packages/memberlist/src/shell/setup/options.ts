import type { Settings } from '../../config.ts'
import type { PartnerChoice as Choice } from '../../core/index.ts'
import type { Optional } from '../../optional.ts'
import type { Resolver } from '../../transport/resolver.ts'
import type { Transport } from '../../transport/transport.ts'
import type { Keyring } from '../../wire/keyring.ts'
import type { Member } from '../member.ts'

export type PartnerChoice = Choice<Member>

/**
 * Hooks of the application. Most correspond to one of Go's delegates, and each may be left out. Where
 * Go's may block, these may return a promise. A hook that throws or rejects counts as a refusal, if
 * it can refuse something. It is reported as a `callback-failed` warning and never stops the
 * engine.
 */
export interface Delegate {
  /** Go `Delegate.LocalState`: what we add to a push/pull. At most 20 MiB. */
  localState?(join: boolean): Uint8Array | Promise<Uint8Array>
  /** Go `Delegate.MergeRemoteState`: what a peer has added. Not called if that is empty. */
  mergeRemoteState?(state: Uint8Array, join: boolean): void | Promise<void>
  /**
   * Go `MergeDelegate.NotifyMerge`: return true to accept the push/pull, or false to refuse all of it.
   * Returning nothing refuses it too, with a warning. When joining, `members` are all that the peer
   * knows. Otherwise they are those that it has sent, which may be none.
   */
  merge?(members: readonly Member[], join: boolean): boolean | Promise<boolean>
  /** Whether `merge` is called only when joining (as in Go, the default), or always. */
  mergeWhen?: 'join' | 'always' | undefined
  /**
   * Go `AliveDelegate.NotifyAlive`: return true to accept this alive message, or false to ignore it.
   * Any other result causes a warning. Returning nothing accepts the message, unless the hook is
   * async. Other values refuse it.
   */
  alive?(member: Member): boolean | Promise<boolean>
  /** Go `PingDelegate.AckPayload`: bytes to add to our acks, which cannot wait. */
  ackPayload?(): Uint8Array | undefined
  /** Go `PingDelegate.NotifyPingComplete`. */
  pingComplete?(member: Member, roundTripMs: number, payload: Uint8Array): void
  /** Go `Delegate.NodeMeta`: the metadata at the start, unless `meta` is given. */
  nodeMeta?(limit: number): Uint8Array | Promise<Uint8Array>
  /** Go `Config.DisableTcpPingsForNode`: true for members never to ping by stream. */
  disableTcpPingsFor?(name: string): boolean
  /**
   * Chooses the partners for one round of gossip or for the periodic push/pull, and cannot wait.
   * Return any number of the candidates, or undefined to have them drawn at random. See
   * `preferOwnZone`.
   */
  choosePartners?(choice: PartnerChoice): readonly Member[] | undefined
}

/** The part of pino, console and others that we use. */
export interface Logger {
  debug(data: object, message: string): void
  info(data: object, message: string): void
  warn(data: object, message: string): void
  error(data: object, message: string): void
}

export interface BindOptions {
  /** An IP address of this machine, `0.0.0.0` or `::`. Default `0.0.0.0`, as Go. */
  readonly host?: string | undefined
  /** UDP and TCP port. 0: any that is free for both. Default: the first free one from 7946. */
  readonly port?: number | undefined
}

export interface MemberlistOptions extends Optional<Settings> {
  /** Unique in the cluster; 1 to 255 bytes of UTF-8. Default: host name and port, as in `web-7946`. */
  readonly name?: string | undefined
  readonly bind?: BindOptions | undefined
  /** The address that others use. Default: the bound address; for a wildcard, the first private one. */
  readonly advertise?: BindOptions | undefined
  /** Metadata that all members can read; at most 512 bytes. */
  readonly meta?: Uint8Array | undefined
  /** Keeps clusters apart: members with different labels ignore each other. At most 255 bytes. */
  readonly label?: string | undefined
  /** Gossip key of 16, 24 or 32 bytes. With `keyring`, it becomes the primary key. */
  readonly secretKey?: Uint8Array | undefined
  /** Keys that can be added, used and removed at any time. */
  readonly keyring?: Keyring | undefined
  /** Networks (`10.0.0.0/8`) that members may have their addresses in. Default: all. */
  readonly cidrsAllowed?: readonly string[] | undefined
  readonly delegate?: Delegate | undefined
  readonly logger?: Logger | undefined
  /** Resolves names in join addresses. Default: the resolver of the machine. */
  readonly resolver?: Resolver | undefined
  /**
   * A network other than UDP and TCP, already bound; `bind` is then ignored. The member starts the
   * transport, and closes it when it shuts down or cannot start.
   */
  readonly transport?: Transport | undefined
}
