export interface Server {
  readonly port: number
  /** Seconds of CPU so far. */
  cpu(): number
  stop(): void
}
export function installPeers(): string
export function startRedis(withTls?: boolean): Promise<Server>
export function startNats(): Promise<Server>
export function buildPeer(name: 'nats-server' | 'etcd' | 'etcdctl' | 'etcdutl'): string
export function cpuSeconds(pid: number): number
export function freePort(): Promise<number>
