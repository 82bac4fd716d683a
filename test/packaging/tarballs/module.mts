// The same types in a file that is a module whatever package.json says.
import { HearsayError, joinCluster } from 'hearsay'

export async function name(): Promise<string> {
  const cluster = await joinCluster({ app: 'module' })
  return cluster.self.name
}

export const code: string = new HearsayError('ERR_DATA', 'an example').code
