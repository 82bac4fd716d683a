import {
  type DynamicModule,
  type FactoryProvider,
  Inject,
  Logger,
  Module,
  type ModuleMetadata,
  type OnApplicationShutdown,
} from '@nestjs/common'
import { ModulesContainer } from '@nestjs/core'
import type { Cluster } from '../../cluster.ts'
import { checkOptionsOf } from '../../common/checks.ts'
import { checkFunction } from '../../common/emitter.ts'
import type { JoinClusterOptions } from '../../config/settings.ts'
import { joinCluster } from '../../join-cluster.ts'
import { checkHost } from '../support/check-host.ts'
import { CLUSTER_TOKEN, InjectCluster } from './cluster-token.ts'
import { JobsModule } from './jobs-module.ts'
import { modulesByCluster } from './throttler-access.ts'

/** The open applications that share each cluster. */
const usersByCluster = new WeakMap<Cluster, Set<HearsayModule>>()

export interface HearsayAsyncOptions {
  readonly imports?: ModuleMetadata['imports']
  readonly inject?: FactoryProvider['inject']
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
export class HearsayModule implements OnApplicationShutdown {
  private readonly cluster: Cluster
  private readonly users: Set<HearsayModule>

  constructor(cluster: Cluster, modules?: ModulesContainer) {
    this.cluster = cluster
    this.users = (usersByCluster.get(cluster) ?? new Set()).add(this)
    usersByCluster.set(cluster, this.users)
    if (modules !== undefined) modulesByCluster.set(cluster, modules)
  }

  /** Takes the options of `joinCluster`. The default logger is Nest's. */
  static forRoot(options: JoinClusterOptions = {}): DynamicModule {
    return HearsayModule.forRootAsync({ useFactory: () => options })
  }

  static forRootAsync(options: HearsayAsyncOptions): DynamicModule {
    checkHost('@nestjs/core')
    checkOptionsOf('forRootAsync', options, 'imports', 'inject', 'useFactory')
    const { imports = [], inject = [], useFactory } = options
    checkFunction(useFactory, 'The `useFactory` of forRootAsync')
    const join = async (...injected: unknown[]): Promise<Cluster> => {
      const given = await useFactory(...injected)
      return await joinCluster({ ...given, logger: given.logger ?? nestLogger() })
    }
    return {
      module: HearsayModule,
      global: true,
      imports: [...imports, JobsModule],
      providers: [{ provide: CLUSTER_TOKEN, inject, useFactory: join }],
      exports: [CLUSTER_TOKEN, JobsModule],
    }
  }

  /** Nest calls this hook last for global modules, so other providers can still use the cluster. */
  async onApplicationShutdown(): Promise<void> {
    this.users.delete(this)
    if (this.users.size === 0) await this.cluster.leave()
  }
}

// Decorator syntax would need a compiler, and these sources also run without one.
InjectCluster()(HearsayModule, undefined, 0)
Inject(ModulesContainer)(HearsayModule, undefined, 1)
Module({})(HearsayModule)

function nestLogger(): NonNullable<JoinClusterOptions['logger']> {
  const logger = new Logger('Hearsay')
  const plain = (text: string): string => text.replace(/^hearsay: /, '')
  return { info: (text) => logger.log(plain(text)), warn: (text) => logger.warn(plain(text)) }
}
