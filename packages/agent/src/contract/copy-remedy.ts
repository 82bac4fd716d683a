/**
 * Advice for an agent whose data directory is a copy, used by the log, `doctor` and `kv export`.
 */
export const copyRemedy = {
  join: 'If it belongs in that cluster, restart it with --join and the address of a member.',
  stayAlone: 'If it is meant to stay alone, stop it and delete members.json in its data directory.',
}
