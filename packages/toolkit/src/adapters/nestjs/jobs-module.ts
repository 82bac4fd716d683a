import { Module } from '@nestjs/common'
import { ModulesContainer } from '@nestjs/core'
import type { Cluster } from '../../cluster.ts'
import { ClusterJobs } from './cluster-jobs.ts'
import { CLUSTER_TOKEN } from './cluster-token.ts'
import { Jobs } from './jobs.ts'

/**
 * Nest destroys modules by their distance from the root, and has no hook for the start of a shutdown.
 * This one goes before the root, so that jobs stop and finish while every provider still works.
 */
export class JobsModule {}

function createJobs(cluster: Cluster, modules: ModulesContainer): Jobs {
  for (const each of modules.values()) if (each.metatype === JobsModule) each.distance = -1
  return new Jobs(cluster, modules)
}

// Decorator syntax would need a compiler, and these sources also run without one.
Module({
  providers: [
    { provide: ClusterJobs, inject: [CLUSTER_TOKEN, ModulesContainer], useFactory: createJobs },
  ],
  exports: [ClusterJobs],
})(JobsModule)
