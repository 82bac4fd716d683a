import { checkTlsFiles } from '@hearsay/memberlist/transport'
import type { AgentConfiguration } from '../configuration/agent-configuration.ts'
import { checkDataDirectory, keyringPathIn } from './data-directory.ts'
import { readKeptKeys } from './keys.ts'

/**
 * Refuses the files that an agent would refuse. It opens no port and takes no lock, so it can run
 * beside the agent that is about to be restarted.
 */
export async function checkFiles({ dataDir, keyringFile, tls }: AgentConfiguration): Promise<void> {
  if (tls !== undefined) await checkTlsFiles(tls)
  if (dataDir !== undefined) checkDataDirectory(dataDir)
  readKeptKeys(keyringFile, dataDir && keyringPathIn(dataDir))
}
