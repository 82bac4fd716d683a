export type { AdapterOptions } from './adapters/support/options.ts'
export type { Cluster } from './cluster.ts'
export type { ListenerOptions, Stop } from './common/emitter.ts'
export { type ErrorCode, errorCodes, HearsayError } from './common/errors.ts'
export type {
  AskContext,
  ClaimContext,
  PublishContext,
  ReceiveContext,
  TraceContext,
  TraceHeaders,
} from './common/tracing.ts'
export type { JoinClusterOptions, Logger } from './config/settings.ts'
export type { JobOutcome, JobOverview, JobRun } from './diagnostics/job-runs.ts'
export type { OverviewOptions } from './diagnostics/overview.ts'
export type {
  LockOverview,
  ObjectOverview,
  Overview,
  SingletonOverview,
} from './diagnostics/overview-rows.ts'
export type { ClusterStats, LinkState } from './diagnostics/statistics.ts'
export type { Discovery, DiscoveryContext, JoinAddress, Lookup } from './discovery/discovery.ts'
export { joinCluster } from './join-cluster.ts'
export type { ClaimOptions, ClaimStats } from './leases/claims/claims.ts'
export type { LockOptions, LockStats } from './leases/locks/locks.ts'
export type { Run } from './leases/singletons/singleton.ts'
export type { SingletonStats, StopSingleton } from './leases/singletons/singletons.ts'
export type {
  Coordinator,
  CoordinatorConnection,
  CoordinatorContext,
  StoreRecord,
  StoreRegistry,
} from './leases/store/coordinator.ts'
export type {
  ClaimRequest,
  Grant,
  HeldLease,
  Lease,
  LeaseRequest,
  LeaseStore,
} from './leases/store/lease-store.ts'
export type { Taken } from './limiter/counts.ts'
export type { Limiter, LimiterOptions } from './limiter/limiter.ts'
export type { LimiterStats } from './limiter/limiters.ts'
export type { MapStats } from './map/maps.ts'
export type { DeleteOptions, MapChange, ReplicatedMap, SetOptions } from './map/replicated-map.ts'
export type { ErrorOrigin } from './node/failures.ts'
export type { Health, HealthReason, HealthStatus } from './node/health.ts'
export type { ReadyOptions } from './node/lifecycle/ready.ts'
export type { ShutdownOptions, ShutdownTarget } from './node/lifecycle/shutdown.ts'
export type { MemoryStats, ShareName, ShareStats } from './node/load/memory.ts'
export type { Member, MemberEvent, MemberListener } from './node/members/membership.ts'
export type { Asking, AskOptions, Handler } from './node/requests/requests.ts'
export type { ObjectLife } from './objects/instance.ts'
export type {
  ObjectDefinition,
  ObjectLocation,
  ObjectStub,
  Objects,
  ObjectsOptions,
} from './objects/objects.ts'
export type { ObjectStats } from './objects/stats.ts'
export type { OwnerOptions } from './ownership/ownership.ts'
export type {
  Online,
  Presence,
  PresenceChange,
  PresenceOptions,
  PresenceUpdate,
  Tracking,
} from './presence/presence.ts'
export type { Target } from './requests/target.ts'
export type { StreamChunk } from './streams/stream-client.ts'
export type { StreamStats } from './streams/streaming.ts'
export type {
  Producer,
  ReadOptions,
  Streams,
  StreamsOptions,
} from './streams/streams.ts'
export type { Delivery, Gap, MessageStats, Topic, TopicStats } from './topics/topic.ts'
