import { shellQuote } from '@hearsay/input'
import { forgetCommand } from '@hearsay/kv/internal'
import { addressText, isLoopback } from '../../configuration/address.ts'
import { copyRemedy } from '../../contract/copy-remedy.ts'
import type { VerdictJson } from '../../contract/diagnosis-schemas.ts'
import type { MemberInfo } from './snapshot.ts'

type Step = VerdictJson['steps'][number]
type Place = Pick<MemberInfo, 'host' | 'http' | 'tls' | 'launch'>

function quotedApi({ http = '', tls }: Place): string {
  return shellQuote(tls === true ? `https://${http}` : http)
}

/** Quotes the last argument of a command, and keeps the command from reading it as an option. */
function operand(text: string): string {
  return `${text.startsWith('-') ? '-- ' : ''}${shellQuote(text)}`
}

/** Returns a command line that runs `command` on the member's machine. */
function onMachine({ host }: Place, command: string): string {
  if (isLoopback(host)) return command
  // ssh passes the command to a remote shell, which parses it again. So a command with quotes needs
  // a second level of quoting.
  return `ssh ${host} ${command.includes("'") ? shellQuote(command) : command}`
}

function kubectl({ launch }: Place): string {
  return launch?.namespace === undefined ? 'kubectl' : `kubectl -n ${launch.namespace}`
}

/** Returns a command line that runs `command` in the member's container, or else on its machine. */
function besideProcess(place: Place, command: string, readsStdin = false): string {
  const { by, name } = place.launch ?? {}
  const exec = readsStdin ? 'exec -i' : 'exec'
  if (by === 'kubernetes') return `${kubectl(place)} ${exec} ${name} -- ${command}`
  return by === 'container' ? `docker ${exec} ${name} ${command}` : onMachine(place, command)
}

/**
 * Returns a command line that runs `top`. There is none for a container, because the agent's image
 * has no `top`.
 */
function top(place: Place, flags: string): string | undefined {
  const isInImage = place.launch?.by === 'kubernetes' || place.launch?.by === 'container'
  return isInImage ? undefined : onMachine(place, `top ${flags} | head -20`)
}

/**
 * Returns a command line that runs `doctor` at another member. Returns undefined for a member on
 * this machine that has no HTTP address, such as an application's process, because a plain `doctor`
 * would only ask this agent again.
 */
function doctorAt(info: MemberInfo): string | undefined {
  if (info.http) return besideProcess(info, `hearsay doctor --http ${quotedApi(info)}`)
  return isLoopback(info.host) ? undefined : besideProcess(info, 'hearsay doctor')
}

type Task = 'logs' | 'look' | 'resume' | 'restart'

/**
 * Returns the command for a task, which depends on how the process was started. Some combinations
 * have no command.
 */
function commandFor(task: Task, place: Place): string | undefined {
  if (place.launch === undefined) return undefined
  const { by, name, pid } = place.launch
  const byHand = { look: `ps -o pid,stat,etime,comm -p ${pid}`, resume: `kill -CONT ${pid}` }
  const commands: Readonly<Record<typeof by, Readonly<Partial<Record<Task, string>>>>> = {
    hand: byHand,
    systemd: {
      ...byHand,
      logs: `journalctl -u ${name} -n 50 --no-pager`,
      restart: `systemctl restart ${name}`,
    },
    container: {
      logs: `docker logs --tail 50 ${name}`,
      look: `docker top ${name} -o pid,stat,etime,comm`,
      resume: `docker kill --signal CONT ${name}`,
      restart: `docker restart ${name}`,
    },
    kubernetes: {
      logs: `${kubectl(place)} logs ${name} --previous --tail 50`,
      look: `${kubectl(place)} exec ${name} -- head -3 /proc/1/status`,
      restart: `${kubectl(place)} delete pod ${name}`,
    },
  }
  const command = commands[by][task]
  const isOnMachine = by === 'hand' || by === 'systemd'
  return command !== undefined && isOnMachine ? onMachine(place, command) : command
}

function step(text: string, command?: string): Step {
  // Omit a command that contains an escaped null byte. A shell would cut the argument off there,
  // and the command would act on a different name.
  return command === undefined || command.includes('\\x00') ? { text } : { text, command }
}

/** The step that forgets members whose processes have ended, all with one command. */
export function forgetStep(names: readonly string[]): Step {
  const text =
    names.length > 1
      ? 'If they will not return, dismiss them.'
      : 'If it will not return, dismiss it.'
  return step(text, forgetCommand(names))
}

/** The same step for members or addresses that may be running behind a network split. */
export const forgetSilentStep = (names: readonly string[]): Step =>
  step('Dismiss only members that have ended for good.', forgetCommand(names))

const processorTime = (info: Place): Step =>
  step(
    'Check whether its machine is short of CPU time.',
    besideProcess(info, 'cat /proc/loadavg /proc/pressure/cpu'),
  )

const firewall = 'ip -br addr; ip route; nft list ruleset'

/**
 * The recommended next steps for each diagnosed fault (verdict), with a command to copy where one
 * helps.
 */
export const steps = {
  failed: (_name: string, info: MemberInfo): Step[] => [
    step('Find out why it exited: read the last lines of its log.', commandFor('logs', info)),
    step('Start it again.', info.demoRestart ?? commandFor('restart', info)),
  ],
  hangs: (_name: string, info: MemberInfo): Step[] => [
    step(
      'Check the state of the process. T means that it was stopped, and D that it is waiting for a disk.',
      commandFor('look', info),
    ),
    step('If it was stopped, resume it.', commandFor('resume', info)),
    step('Otherwise restart it.', commandFor('restart', info)),
  ],
  cutOff: (_name: string, { host, port }: MemberInfo): Step[] => [
    step('Check whether you can ping its machine.', `ping -c 3 ${host}`),
    step('On the console of that machine, check its addresses, routes and firewall.', firewall),
    step(
      'If the member stays missing after the network is repaired, join it again.',
      `hearsay join ${addressText(host, port)}`,
    ),
  ],
  alone: (_name: string, info: MemberInfo): Step[] => [
    step('Run the diagnosis on another member, and compare the results.', doctorAt(info)),
    step('Check the addresses, routes and firewall of this machine.', firewall),
    step(
      'If this member stays alone after the network is repaired, join the cluster again.',
      `hearsay join ${addressText(info.host, info.port)}`,
    ),
  ],
  split: (_name: string, { host, port }: MemberInfo): Step[] => [
    step('Check whether you can ping one of them.', `ping -c 3 ${host}`),
    step('Trace the route to see where packets stop.', `tracepath -n ${host}`),
    step(
      'If they stay missing after the network is repaired, join one of them. The others then reconnect automatically.',
      `hearsay join ${addressText(host, port)}`,
    ),
  ],
  oneWay: (_name: string, { host, port }: MemberInfo): Step[] => [
    step(
      'Check that its gossip port is open for TCP and UDP, in both directions.',
      `nc -zv ${host} ${port}; nc -zvu ${host} ${port}`,
    ),
    step('Look for a firewall rule that blocks traffic between the members.', 'nft list ruleset'),
  ],
  overloaded: (_name: string, info: MemberInfo): Step[] => [
    processorTime(info),
    step('Find the processes that use the most CPU.', top(info, '-b -n 1')),
    step('Stop those processes, or run fewer agents on that machine.'),
  ],
  flaps: (_name: string, info: MemberInfo): Step[] => [
    processorTime(info),
    step('Check for packet loss on the way to it.', `ping -c 50 -i 0.2 ${info.host}`),
    step(
      'Watch its state changes as they happen. Press Ctrl-C to stop.',
      'hearsay events --replay --only join,suspect,alive,fail',
    ),
  ],
  linkPort: (_name: string, { host, linkPort }: MemberInfo): Step[] => [
    step(
      'Check that its link port is open for TCP.',
      linkPort ? `nc -zv ${host} ${linkPort}` : undefined,
    ),
    step('Open that port in the firewall, or correct --advertise-link-port on that member.'),
  ],
  advertise: (): Step[] => [
    step('Restart it with an --advertise address that the others can reach, or open that port.'),
  ],
  joinFailed: (): Step[] => [
    step('Check that --join lists gossip ports, and that --bind is an address on their network.'),
    step('If this is the first member, start the others. The agent keeps trying to reach them.'),
  ],
  absent: (names: readonly string[]): Step[] => [step('Start it again.'), forgetStep(names)],
  localFailure: (): Step[] => [
    step("Compare that process's open files and sockets with its limits, and raise the limits."),
  ],
  readLog: (): Step[] => [step("If the problem persists, read that agent's log.")],
  name: (): Step[] => [
    step('Stop one of the two processes, or restart it with a different --name.'),
  ],
  key: (readableId: string | undefined, place: Place): Step[] => [
    step('Compare the gossip key ids of this agent and the other member.', 'hearsay keys list'),
    ...(readableId === undefined || !place.http
      ? []
      : [
          step(
            'If that member has this key, let it encrypt with it.',
            besideProcess(place, `hearsay keys use ${readableId} --http ${quotedApi(place)}`),
          ),
        ]),
    step(
      'On an agent that has a key, replace it with `hearsay keys add`, `keys use` and `keys remove`.',
    ),
    step('Restart any other process with the right HEARSAY_KEY.'),
  ],
  unusedKey: (givenId: string, savedId: string): Step[] => [
    step(
      'If this agent was down during a key rotation, switch to the given key.',
      `hearsay keys use ${givenId}`,
    ),
    step('Once it has rejoined, remove the old key.', `hearsay keys remove ${savedId}`),
    step(
      'If it stays alone, compare its key ids with those of another member.',
      'hearsay keys list',
    ),
  ],
  missingKey: (theirId: string | undefined, place: Place): Step[] => [
    step(
      'Give that key to each member that lacks it: with `hearsay keys add` for an agent, and in HEARSAY_KEY for any other process.',
      place.http
        ? `${besideProcess(place, `hearsay keys add - --http ${quotedApi(place)}`, true)} < KEY_FILE`
        : undefined,
    ),
    step(
      'Or let this agent encrypt with a key that all members have. Then do the same on the other members.',
      theirId === undefined ? 'hearsay keys list' : `hearsay keys use ${theirId}`,
    ),
  ],
  ownLabel: (place: Place): Step[] => [
    step(
      'Restart this agent with the label of the cluster that it should join, in --label or HEARSAY_LABEL.',
      commandFor('restart', place),
    ),
    step("If this agent's label is the right one, restart the other side with it instead."),
  ],
  label: (place: Place): Step[] => [
    step('Restart that member with the label of this cluster.', commandFor('restart', place)),
  ],
  unencrypted: (): Step[] => [
    step(
      'Once all members have the key, remove gossipVerifyOutgoing=false and restart them in turn.',
    ),
    step('Then remove gossipVerifyIncoming=false, and restart them again.'),
  ],
  certificate: (): Step[] => [
    step(
      'Renew its certificate files. An agent reads them within five seconds, without a restart.',
    ),
  ],
  stuck: (_name: string, info: MemberInfo): Step[] => [
    step('Find the thread that uses the most CPU.', top(info, '-H -b -n 1')),
    step('If the main thread stays blocked, restart the process.'),
  ],
  clock: (_name: string, info: MemberInfo): Step[] => [
    step(
      'Compare its clock with the clock of this machine.',
      `${besideProcess(info, 'date -u')}; date -u`,
    ),
    step('Turn on time synchronisation (NTP) on that machine.'),
  ],
  dataGone: (_name: string, info: MemberInfo): Step[] => [
    step(
      'If no other member has its keys, save them before it stops.',
      'hearsay kv export saved-DATE.ndjson --http THAT_AGENT',
    ),
    step('Restart it. It copies the keys of the members that run.', commandFor('restart', info)),
    step(
      'If you saved the keys, load them.',
      'hearsay kv import saved-DATE.ndjson --http THAT_AGENT',
    ),
  ],
  dataCopy: (): Step[] => [step(copyRemedy.join), step(copyRemedy.stayAlone)],
  lockHeld: (lock: string, info: MemberInfo): Step[] => [
    step(
      'Check whether the lock is still held, and how many calls are waiting.',
      `hearsay locks ${operand(lock)}`,
    ),
    step("Read the holder's log. Its code may be waiting for a reply that never comes."),
    step(
      'If the work hangs, restart that process. That frees the lock.',
      commandFor('restart', info),
    ),
  ],
  singleton: (singleton: string, info: MemberInfo): Step[] => [
    step("Read that process's log: it has the error of each start."),
    step('See whether it still fails.', `hearsay jobs ${operand(singleton)}`),
    step(
      'If the cause is in that process alone, restart it. Another one then takes over.',
      commandFor('restart', info),
    ),
  ],
  objectStuck: (type: string, info: MemberInfo): Step[] => [
    step('See which objects of this type are stuck.', `hearsay objects ${operand(type)}`),
    step("Read that process's log: it names the method that has not returned."),
    step(
      'Restart that process to free the object. If you set `stuckMs`, hearsay abandons a stuck object automatically.',
      commandFor('restart', info),
    ),
  ],
  job: (job: string, _info: MemberInfo): Step[] => [
    step('Check whether earlier runs failed too.', `hearsay jobs ${operand(job)}`),
    step("Read that process's log, starting at the scheduled time of the run."),
    step('Run the job by hand if it cannot wait. The next successful run clears this finding.'),
  ],
  memory: (): Step[] => [
    step('Find out what uses the memory: `cluster.stats().memory` shows each kind of data.'),
    step('Keep less of that data, or give the process a larger heap with --max-old-space-size.'),
  ],
  coordinator: (): Step[] => [
    step("Set HEARSAY_COORDINATOR to a database's URL, or to `kubernetes`, and deploy again."),
    step(
      'If all processes run on one machine, `sqlite` is enough. For containers, use `sqlite:PATH` on a shared volume.',
    ),
  ],
  storeWire: (): Step[] => [
    step('If this is the demo, stop it and start it like this.', 'hearsay cluster --kv go-example'),
    step('In a checkout, start the demo like this instead.', 'npm start -- --kv go-example'),
    step(
      'Otherwise restart every agent with --kv go-example. Its store starts empty, so save the keys first.',
      'hearsay kv export saved-DATE.ndjson',
    ),
  ],
  storeFull: (): Step[] => [
    step('See which keys take the most space.', 'hearsay kv list'),
    step(
      'Delete some, or give every store a higher limit: --kv-max-bytes, or maxBytes in a program.',
    ),
  ],
  store: (path: string | undefined, info: MemberInfo): Step[] => [
    step(
      'Check whether the disk is full or read-only.',
      besideProcess(info, path === undefined ? 'df -h' : `df -h ${operand(path)}`),
    ),
    step('Free some disk space. The member then accepts writes again automatically.'),
  ],
}
