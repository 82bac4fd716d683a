export {
  createTestNetwork,
  type TestCoordinator,
  type TestCoordinatorOptions,
  type TestNetwork,
  type TestNetworkOptions,
} from './testing/test-network.ts'
