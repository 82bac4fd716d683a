/**
 * Advice for an agent that runs on a copy of another agent's data directory. The log, `doctor` and
 * `kv export` show it.
 */
export const copyRemedy = {
  join: 'If it belongs in that cluster, restart it with --join and the address of a member.',
  stayAlone: 'If it is meant to stay alone, stop it and delete members.json in its data directory.',
}
