export {
  createTestNetwork,
  type TestNetwork,
  type TestNetworkOptions,
} from './testing/test-network.ts'
