export { HearsayIoAdapter } from './nestjs/io-adapter.ts'
export {
  HEARSAY_CLUSTER,
  type HearsayAsyncOptions,
  HearsayModule,
  InjectCluster,
} from './nestjs/module.ts'
export { OncePerCluster, type OncePerClusterOptions } from './nestjs/once-per-cluster.ts'
export { HearsayThrottlerStorage } from './nestjs/throttler-storage.ts'
