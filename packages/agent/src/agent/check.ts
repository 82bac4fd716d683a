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
 */
export async function checkAgent(configuration: AgentConfiguration): Promise<void> {
  const { dataDir, key, keyringFile, kv, tls } = configuration
  if (tls !== undefined) await checkTlsFiles(tls)
  if (dataDir !== undefined) checkDataDirectory(dataDir)
  if (dataDir !== undefined && kv !== 'none') checkFormat(storePathIn(dataDir, kv))
  await checkMember(
    configuration,
    readKeptKeys(keyringFile, dataDir && keyringPathIn(dataDir)) ?? key,
  )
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
