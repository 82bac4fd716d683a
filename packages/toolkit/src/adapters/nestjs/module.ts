import {
  type BeforeApplicationShutdown,
  type DynamicModule,
  type FactoryProvider,
  Inject,
  Logger,
  Module,
  type ModuleMetadata,
  type OnApplicationShutdown,
  type OnModuleInit,
} from '@nestjs/common'
import { HttpAdapterHost, ModulesContainer } from '@nestjs/core'
import type { Cluster } from '../../cluster.ts'
import { calls } from '../../common/calls.generated.ts'
import { checkFunction } from '../../common/emitter.ts'
import type { JoinClusterOptions } from '../../config/settings.ts'
import { hasJoined, joinCluster } from '../../join-cluster.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import { isServer } from '../../runtime/servers/servers.ts'
import { checkHost } from '../support/check-host.ts'
import { internalsOf } from '../support/internals.ts'
import { CLUSTER_TOKEN, InjectCluster } from './cluster-token.ts'
import { JobsModule } from './jobs-module.ts'
import { modulesByCluster } from './throttler-access.ts'

/** The open applications that share each cluster. */
const usersByCluster = new WeakMap<Cluster, Set<HearsayModule>>()

export interface HearsayAsyncOptions {
  /** The modules that export the providers in `inject`. Default: none. */
  readonly imports?: ModuleMetadata['imports']
  /** The providers that are passed to `useFactory`. Default: none. */
  readonly inject?: FactoryProvider['inject']
  /** Returns the options for `joinCluster`. */
  readonly useFactory: FactoryProvider<JoinClusterOptions>['useFactory']
}

/**
 * Joins the cluster before the application starts, and leaves it in the shutdown hook of the last
 * application in this process that uses it. It is global.
 *
 * ```ts
 * @Module({ imports: [HearsayModule.forRoot()] })
 * class AppModule {}
 * ```
 */
export class HearsayModule
  implements OnModuleInit, BeforeApplicationShutdown, OnApplicationShutdown
{
  private readonly cluster: Cluster
  private readonly users: Set<HearsayModule>
  private readonly http: HttpAdapterHost | undefined
  private stopCutting: CancelTimer | undefined

  constructor(cluster: Cluster, modules?: ModulesContainer, http?: HttpAdapterHost) {
    this.http = http
    this.cluster = cluster
    this.users = usersByCluster.getOrInsert(cluster, new Set()).add(this)
    if (modules !== undefined) modulesByCluster.set(cluster, modules)
    // Make this module shut down last. Nest shuts modules down in order of their distance from the
    // root, and gives all global modules the same finite distance.
    for (const each of modules?.values() ?? []) {
      if (each.metatype === HearsayModule) each.distance = Number.POSITIVE_INFINITY
    }
  }

  /** Takes the options of `joinCluster`. The default logger is Nest's. */
  static forRoot(options: JoinClusterOptions = {}): DynamicModule {
    return HearsayModule.forRootAsync({ useFactory: () => options })
  }

  static forRootAsync(options: HearsayAsyncOptions): DynamicModule {
    checkHost('@nestjs/core')
    calls.check('HearsayModule.forRootAsync', arguments)
    const { imports, inject, useFactory } = options
    checkFunction(useFactory, 'The `useFactory` of forRootAsync')
    const join = async (...injected: unknown[]): Promise<Cluster> => {
      const given = await useFactory.apply(options, injected)
      // Keep all own properties, so that joinCluster can reject a misspelt option.
      const all = { ...given, ...calls.copy('joinCluster', given) }
      const logger = given.logger ?? (hasJoined(given) ? undefined : nestLogger())
      return await joinCluster({ ...all, logger })
    }
    return {
      module: HearsayModule,
      global: true,
      imports: [...(imports ?? []), JobsModule],
      providers: [{ provide: CLUSTER_TOKEN, inject: inject ?? [], useFactory: join }],
      exports: [CLUSTER_TOKEN, JobsModule],
    }
  }

  /**
   * Registers the HTTP server with hearsay's shutdown. If the application does not call
   * `enableShutdownHooks`, hearsay handles the stop signal itself, and closes this server before
   * the process exits.
   */
  onModuleInit(): void {
    // An application without HTTP has no adapter, although Nest's types say that it always has one.
    const adapter = this.http?.httpAdapter as { getHttpServer(): unknown } | null | undefined
    const server = adapter?.getHttpServer()
    if (isServer(server)) internalsOf(this.cluster).shutdown.servers.add(server)
  }

  /**
   * Disconnects clients just before Nest closes its server, but only if a signal caused the
   * shutdown. After a plain `app.close()`, the process keeps running, and its other Nest
   * applications may still have clients.
   */
  async beforeApplicationShutdown(signal?: string): Promise<void> {
    if (signal === undefined) return
    const { node, shutdown } = internalsOf(this.cluster)
    shutdown.servers.connections.endKeepAlive()
    // Let the adapters disconnect their clients before we start cutting long polls. A Socket.IO
    // client may need its long poll to receive the acknowledgement of an event.
    await node.disconnectClients('all')
    this.stopCutting ??= shutdown.keepCuttingSubscriptions()
  }

  /**
   * Leaves the cluster if no other application uses it. Nest calls this hook last, so other
   * providers can use the cluster in their shutdown hooks.
   */
  async onApplicationShutdown(): Promise<void> {
    this.stopCutting?.()
    this.users.delete(this)
    if (this.users.size === 0) await this.cluster.leave()
  }
}

// Decorator syntax would need a compiler, and these sources also run without one.
InjectCluster()(HearsayModule, undefined, 0)
Inject(ModulesContainer)(HearsayModule, undefined, 1)
Inject(HttpAdapterHost)(HearsayModule, undefined, 2)
Module({})(HearsayModule)

function nestLogger(): NonNullable<JoinClusterOptions['logger']> {
  const logger = new Logger('Hearsay')
  const plain = (text: string): string => text.replace(/^hearsay: /, '')
  return {
    info: (text) => logger.log(plain(text)),
    warn: (text) => logger.warn(plain(text)),
    debug: (text) => logger.debug(text),
  }
}
