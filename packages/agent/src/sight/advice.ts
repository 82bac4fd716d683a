import { addressText, isLoopback } from '../configuration/address.ts'
import type { Figure } from './picture.ts'
import type { VerdictJson } from './schemas.ts'

type Step = VerdictJson['steps'][number]
type Place = Pick<Figure, 'host' | 'runs'>

/** Names in a sentence; of more, the number is told. */
const maxNames = 3

export function namesText(names: readonly string[]): string {
  const shown = names.length > maxNames + 1 ? names.slice(0, maxNames) : names
  const more = names.length - shown.length
  const all = more > 0 ? [...shown, `${more} more`] : shown
  return all.length < 2 ? (all[0] ?? '') : `${all.slice(0, -1).join(', ')} and ${all.at(-1)}`
}

export function word(name: string): string {
  return /^[\w./:=@%,+-]+$/.test(name) ? name : `'${name.replaceAll("'", "'\\''")}'`
}

/** As it is typed on the machine of that member. */
function onMachine({ host }: Place, command: string): string {
  return isLoopback(host) ? command : `ssh ${host} ${command}`
}

/** As it is typed where the process of that member has its files. */
function besideProcess(place: Place, command: string): string {
  const { by, name } = place.runs ?? {}
  if (by === 'kubernetes') return `kubectl exec ${name} -- ${command}`
  return by === 'container' ? `docker exec ${name} ${command}` : onMachine(place, command)
}

type Task = 'logs' | 'look' | 'resume' | 'restart'

/** How to look after a process, by how it was started. Undefined: that is not known, or there is no way. */
function commandFor(task: Task, place: Place): string | undefined {
  if (place.runs === undefined) return undefined
  const { by, name, pid } = place.runs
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
      logs: `kubectl logs ${name} --previous --tail 50`,
      look: `kubectl exec ${name} -- head -3 /proc/1/status`,
      restart: `kubectl delete pod ${name}`,
    },
  }
  const command = commands[by][task]
  const isOnMachine = by === 'hand' || by === 'systemd'
  return command !== undefined && isOnMachine ? onMachine(place, command) : command
}

function step(text: string, command?: string): Step {
  return command === undefined ? { text } : { text, command }
}

const processorTime = (figure: Place): Step =>
  step(
    'Does its machine have enough processor time?',
    besideProcess(figure, 'cat /proc/loadavg /proc/pressure/cpu'),
  )

const firewall = 'ip -br addr; ip route; nft list ruleset'

/** What to do next, by verdict: each with a command to copy, if one helps. */
export const steps = {
  failed: (name: string, figure: Figure): Step[] => [
    step('Find out why it ended: read the last lines of its log.', commandFor('logs', figure)),
    step('Start it again.', commandFor('restart', figure)),
    step('Gone for good? Dismiss it.', `hearsay forget ${word(name)}`),
  ],
  hangs: (_name: string, figure: Figure): Step[] => [
    step(
      'Look at the process. State T: somebody stopped it. D: it waits for a disk.',
      commandFor('look', figure),
    ),
    step('If it was stopped, let it continue.', commandFor('resume', figure)),
    step('Otherwise restart it.', commandFor('restart', figure)),
  ],
  cutOff: (_name: string, { host, port }: Figure): Step[] => [
    step('Does its machine answer?', `ping -c 3 ${host}`),
    step('On its console, check address, route and firewall.', firewall),
    step(
      'Network back, but the member is not? Join it again.',
      `hearsay join ${addressText(host, port)}`,
    ),
  ],
  alone: (_name: string, { host, http, port }: Figure): Step[] => [
    step(
      'Ask another member what it sees.',
      isLoopback(host)
        ? `hearsay doctor --http ${http ?? 'HOST:PORT'}`
        : `ssh ${host} hearsay doctor`,
    ),
    step('Check address, route and firewall of this machine.', firewall),
    step('Network back, but still alone? Join again.', `hearsay join ${addressText(host, port)}`),
  ],
  split: (_name: string, { host, port }: Figure): Step[] => [
    step('Does one of them answer from here?', `ping -c 3 ${host}`),
    step('See where the route to it stops.', `tracepath -n ${host}`),
    step(
      'Network back, but they are not? Join one of them; the others follow.',
      `hearsay join ${addressText(host, port)}`,
    ),
  ],
  oneWay: (_name: string, { host, port }: Figure): Step[] => [
    step(
      'Is its gossip port open for TCP and UDP, in both directions?',
      `nc -zv ${host} ${port}; nc -zvu ${host} ${port}`,
    ),
    step('Look for a firewall rule between the two.', 'nft list ruleset'),
  ],
  overloaded: (_name: string, figure: Figure): Step[] => [
    processorTime(figure),
    step('See what uses the processor.', besideProcess(figure, 'top -b -n 1 | head -20')),
    step('Stop that, or run fewer agents on that machine.'),
  ],
  flaps: (_name: string, figure: Figure): Step[] => [
    processorTime(figure),
    step('Are packets lost on the way?', `ping -c 50 -i 0.2 ${figure.host}`),
    step(
      'Watch it come and go. Ctrl-C ends that.',
      'hearsay events --replay --only join,suspect,alive,fail',
    ),
  ],
  name: (): Step[] => [step('Stop one of the two, or start it with another --name.')],
  key: (place: Place): Step[] => [
    step('Compare the ids of the keys, here and there.', 'hearsay keys list'),
    step(
      'Restart that member with the key and the label of this cluster.',
      commandFor('restart', place),
    ),
  ],
  stuck: (_name: string, figure: Figure): Step[] => [
    step(
      'See which thread uses the processor.',
      besideProcess(figure, 'top -H -b -n 1 | head -20'),
    ),
    step('If the main thread does not come back, restart the process.'),
  ],
  clock: (_name: string, figure: Figure): Step[] => [
    step('Compare its time with the time here.', `${onMachine(figure, 'date -u')}; date -u`),
    step('Turn on time synchronisation (NTP) on that machine.'),
  ],
  dataGone: (_name: string, figure: Figure): Step[] => [
    step(
      'Restart it while other members are here: they give it everything again.',
      commandFor('restart', figure),
    ),
  ],
  storeVersion: (): Step[] => [
    step(
      'Stop writing, and save the keys of an old agent.',
      'hearsay kv export keys.ndjson --http OLD_AGENT',
    ),
    step('Load them into a new agent.', 'hearsay kv import keys.ndjson --http NEW_AGENT'),
    step('Upgrade all remaining agents. The new ones are ready when the last old one is gone.'),
  ],
  storeFull: (): Step[] => [
    step('See which keys take the room.', 'hearsay kv list'),
    step('Delete some, or start all agents with a higher --kv-max-bytes.'),
  ],
  store: (path: string | undefined, figure: Figure): Step[] => [
    step(
      'Is the disk full, or read-only?',
      besideProcess(figure, path === undefined ? 'df -h' : `df -h ${word(path)}`),
    ),
    step('Make room. The member then takes writes again by itself.'),
  ],
}
