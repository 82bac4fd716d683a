import { addressText, isLoopback } from '../../configuration/address.ts'
import { copyRemedy } from '../../contract/copy-remedy.ts'
import type { VerdictJson } from '../../contract/diagnosis-schemas.ts'
import { shellQuote } from '../../output/shell-quote.ts'
import type { MemberInfo } from './snapshot.ts'

type Step = VerdictJson['steps'][number]
type Place = Pick<MemberInfo, 'host' | 'launch'>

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
function besideProcess(place: Place, command: string): string {
  const { by, name } = place.launch ?? {}
  if (by === 'kubernetes') return `${kubectl(place)} exec ${name} -- ${command}`
  return by === 'container' ? `docker exec ${name} ${command}` : onMachine(place, command)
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
  if (info.http) return besideProcess(info, `hearsay doctor --http ${shellQuote(info.http)}`)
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

const processorTime = (info: Place): Step =>
  step(
    'Does its machine have enough processor time?',
    besideProcess(info, 'cat /proc/loadavg /proc/pressure/cpu'),
  )

const firewall = 'ip -br addr; ip route; nft list ruleset'

/**
 * The recommended next steps for each diagnosed fault (verdict), with a command to copy where one
 * helps.
 */
export const steps = {
  failed: (name: string, info: MemberInfo): Step[] => [
    step('Find out why it ended: read the last lines of its log.', commandFor('logs', info)),
    step('Start it again.', commandFor('restart', info)),
    step('Gone for good? Dismiss it.', `hearsay forget ${operand(name)}`),
  ],
  hangs: (_name: string, info: MemberInfo): Step[] => [
    step(
      'Look at the process. State T: somebody stopped it. D: it waits for a disk.',
      commandFor('look', info),
    ),
    step('If it was stopped, let it continue.', commandFor('resume', info)),
    step('Otherwise restart it.', commandFor('restart', info)),
  ],
  cutOff: (_name: string, { host, port }: MemberInfo): Step[] => [
    step('Does its machine answer?', `ping -c 3 ${host}`),
    step('On its console, check address, route and firewall.', firewall),
    step(
      'Network back, but the member is not? Join it again.',
      `hearsay join ${addressText(host, port)}`,
    ),
  ],
  alone: (_name: string, info: MemberInfo): Step[] => [
    step('Ask another member what it sees.', doctorAt(info)),
    step('Check address, route and firewall of this machine.', firewall),
    step(
      'Network back, but still alone? Join again.',
      `hearsay join ${addressText(info.host, info.port)}`,
    ),
  ],
  split: (_name: string, { host, port }: MemberInfo): Step[] => [
    step('Does one of them answer from here?', `ping -c 3 ${host}`),
    step('See where the route to it stops.', `tracepath -n ${host}`),
    step(
      'Network back, but they are not? Join one of them; the others follow.',
      `hearsay join ${addressText(host, port)}`,
    ),
  ],
  oneWay: (_name: string, { host, port }: MemberInfo): Step[] => [
    step(
      'Is its gossip port open for TCP and UDP, in both directions?',
      `nc -zv ${host} ${port}; nc -zvu ${host} ${port}`,
    ),
    step('Look for a firewall rule between the two.', 'nft list ruleset'),
  ],
  overloaded: (_name: string, info: MemberInfo): Step[] => [
    processorTime(info),
    step('See what uses the processor.', top(info, '-b -n 1')),
    step('Stop that, or run fewer agents on that machine.'),
  ],
  flaps: (_name: string, info: MemberInfo): Step[] => [
    processorTime(info),
    step('Are packets lost on the way?', `ping -c 50 -i 0.2 ${info.host}`),
    step(
      'Watch it come and go. Ctrl-C ends that.',
      'hearsay events --replay --only join,suspect,alive,fail',
    ),
  ],
  linkPort: (_name: string, { host, linkPort }: MemberInfo): Step[] => [
    step('Is its link port open for TCP?', linkPort ? `nc -zv ${host} ${linkPort}` : undefined),
    step('Open that port in the firewall, or correct --advertise-link-port on that member.'),
  ],
  advertise: (): Step[] => [
    step('Restart it with an --advertise address that the others can reach, or open that port.'),
  ],
  joinFailed: (): Step[] => [
    step('Check that --join lists gossip ports, and that --bind is an address on their network.'),
    step('If this is the first member, start the others. It keeps trying to reach them.'),
  ],
  absent: (name: string): Step[] => [
    step('Start it again.'),
    step('Gone for good? Dismiss it.', `hearsay forget ${operand(name)}`),
  ],
  readLog: (): Step[] => [step("If this lasts, read that agent's log.")],
  name: (): Step[] => [step('Stop one of the two, or start it with another --name.')],
  key: (): Step[] => [
    step('Compare the ids of the keys, here and there.', 'hearsay keys list'),
    step(
      'On an agent that has a key, replace it with `hearsay keys add`, `keys use` and `keys remove`. A restart would keep its saved keys.',
    ),
    step('Restart any other process with the right HEARSAY_KEY.'),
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
    step('See which thread uses the processor.', top(info, '-H -b -n 1')),
    step('If the main thread does not come back, restart the process.'),
  ],
  clock: (_name: string, info: MemberInfo): Step[] => [
    step('Compare its time with the time here.', `${besideProcess(info, 'date -u')}; date -u`),
    step('Turn on time synchronisation (NTP) on that machine.'),
  ],
  dataGone: (_name: string, info: MemberInfo): Step[] => [
    step(
      'Restart it while other members run, so that it can copy their keys.',
      commandFor('restart', info),
    ),
  ],
  dataCopy: (): Step[] => [step(copyRemedy.join), step(copyRemedy.stayAlone)],
  lockHeld: (lock: string, info: MemberInfo): Step[] => [
    step('See whether it is still held, and how many wait.', `hearsay locks ${operand(lock)}`),
    step("Read the holder's log: its work may wait for something that never answers."),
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
      'Restart that process to free the object. With `stuckMs`, hearsay gives such an object up by itself.',
      commandFor('restart', info),
    ),
  ],
  job: (job: string, _info: MemberInfo): Step[] => [
    step('See whether earlier runs went wrong too.', `hearsay jobs ${operand(job)}`),
    step("Read that process's log from the time at which the run was due."),
    step('Run the job by hand if it cannot wait. This finding ends with the next good run.'),
  ],
  memory: (): Step[] => [
    step('Find what fills it: `cluster.stats().memory` shows the use of each share.'),
    step('Keep less there, or give the process a larger heap with --max-old-space-size.'),
  ],
  storeVersion: (): Step[] => [
    step(
      'Stop writing, and save the keys of an old agent.',
      'hearsay kv export keys.ndjson --http OLD_AGENT',
    ),
    step('Load them into a new agent.', 'hearsay kv import keys.ndjson --http NEW_AGENT'),
    step('Upgrade all remaining agents. The new ones are ready when the last old one is gone.'),
  ],
  storeWire: (): Step[] => [
    step('If this is the demo, stop it and start it like this.', 'npm start -- --kv go-example'),
    step(
      'Otherwise restart every agent with --kv go-example. Its store starts empty, so save the keys first.',
      'hearsay kv export keys.ndjson',
    ),
  ],
  storeFull: (): Step[] => [
    step('See which keys take the most space.', 'hearsay kv list'),
    step('Delete some, or start all agents with a higher --kv-max-bytes.'),
  ],
  store: (path: string | undefined, info: MemberInfo): Step[] => [
    step(
      'Is the disk full, or read-only?',
      besideProcess(info, path === undefined ? 'df -h' : `df -h ${operand(path)}`),
    ),
    step('Make room. The member then takes writes again by itself.'),
  ],
}
