import { Module } from '@nestjs/common'
import { ModulesContainer } from '@nestjs/core'
import type { Cluster } from '../../cluster.ts'
import { ClusterJobs } from './cluster-jobs.ts'
import { CLUSTER_TOKEN } from './cluster-token.ts'
import { Jobs } from './jobs.ts'

/**
 * A module that Nest destroys first, so that jobs stop and finish while every provider still works.
 * Nest has no hook for the start of a shutdown, but destroys modules in order of their distance
 * from the root. This module gets the distance -1.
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
