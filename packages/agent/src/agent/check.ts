import { checkFormat } from '@hearsay/kv/internal'
import { checkTlsFiles } from '@hearsay/memberlist/transport'
import type { AgentConfiguration } from '../configuration/agent-configuration.ts'
import { checkDataDirectory, keyringPathIn, storePathIn } from './data-directory.ts'
import { readKeptKeys } from './keys.ts'

/**
 * Refuses the files that an agent would refuse. It opens no port and takes no lock, so it can run
 * beside the agent that is about to be restarted.
 */
export async function checkFiles({
  dataDir,
  kv,
  keyringFile,
  tls,
}: AgentConfiguration): Promise<void> {
  if (tls !== undefined) await checkTlsFiles(tls)
  if (dataDir !== undefined) checkDataDirectory(dataDir)
  if (dataDir !== undefined && kv !== 'none') checkFormat(storePathIn(dataDir, kv))
  readKeptKeys(keyringFile, dataDir && keyringPathIn(dataDir))
}
