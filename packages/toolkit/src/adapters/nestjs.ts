export { HearsayIoAdapter } from './nestjs/io-adapter.ts'
export {
  CLUSTER_TOKEN,
  type HearsayAsyncOptions,
  HearsayModule,
  InjectCluster,
} from './nestjs/module.ts'
export { OncePerCluster, type OncePerClusterOptions } from './nestjs/once-per-cluster.ts'
export { HearsayThrottlerStorage } from './nestjs/throttler-storage.ts'
