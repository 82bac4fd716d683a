import { checkFormat } from '@hearsay/kv/internal'
import { Keyring, MemoryNetwork } from '@hearsay/memberlist'
import { checkTlsFiles } from '@hearsay/memberlist/transport'
import type { AgentConfiguration } from '../configuration/agent-configuration.ts'
import { checkDataDirectory, keyringPathIn, storePathIn } from './disk/data-directory.ts'
import { openGossip } from './network/gossip.ts'
import { Keys, readKeptKeys } from './network/keys.ts'

/**
 * Refuses the files and options that an agent would refuse. It opens no port and takes no lock, so
 * it can run beside the agent that is about to be restarted.
 * @returns the gossip keys that the agent would use, and the file that it saves them in
 */
export async function checkAgent(
  configuration: AgentConfiguration,
): Promise<{ readonly keys: readonly Uint8Array[]; readonly keyringPath: string | undefined }> {
  const { dataDir, key, keyringFile, kv, tls } = configuration
  if (tls !== undefined) await checkTlsFiles(tls)
  if (dataDir !== undefined) checkDataDirectory(dataDir)
  if (dataDir !== undefined && kv !== 'none') checkFormat(storePathIn(dataDir, kv))
  const dataPath = dataDir && keyringPathIn(dataDir)
  const keys = readKeptKeys(keyringFile, dataPath) ?? key
  await checkMember(configuration, keys)
  return { keys, keyringPath: keyringFile ?? dataPath }
}

/** Only memberlist knows which options fit together, so this starts a member that has no network. */
async function checkMember(
  configuration: AgentConfiguration,
  kept: readonly Uint8Array[],
): Promise<void> {
  const keys = new Keys(kept.length > 0 ? new Keyring(kept) : undefined, () => undefined)
  const transport = await new MemoryNetwork().transport({ host: '127.0.0.1', port: 0 })
  const { list, serf } = await openGossip(configuration, keys, {}, transport)
  await (serf ?? list).shutdown()
}
