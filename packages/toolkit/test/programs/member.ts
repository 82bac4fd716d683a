import { existsSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { joinCluster } from 'hearsay'

// Joins as anybody would, and does what it is told by lines on its standard input.

let exitAgain = false
process.on('exit', () => {
  if (exitAgain) process.exit(4)
})

const cluster = await joinCluster()
const topic = cluster.topic<string>('t')
const say = (...words: unknown[]): void => {
  process.stdout.write(`${words.join(' ')}\n`)
}
cluster.on('join', ({ member }) => {
  say('join', member.name)
})
cluster.on('leave', ({ member }) => {
  say('leave', member.name)
})
cluster.on('fail', ({ member }) => {
  say('fail', member.name)
})
topic.on('gap', ({ from, reason }) => {
  say('gap', from, reason)
})
say('ready', cluster.self.name, cluster.members.length)

/** Of a hundred keys. */
const owned = (): number =>
  Array.from({ length: 100 }, (_, key) => cluster.owns(`${key}`)).filter((isOwned) => isOwned)
    .length
let stop: (() => void) | undefined
createInterface(process.stdin).on('line', (line) => {
  const [command, argument, value] = line.split(' ')
  if (command === 'subscribe') {
    stop = topic.subscribe((text, { from }) => {
      say('got', text, from)
    })
    say('subscribed')
  } else if (command === 'publish') {
    void topic.publish(argument).then(({ receivers }) => {
      say('published', receivers)
    })
  } else if (command === 'own') {
    say('owns', owned())
    cluster.on('rebalance', () => {
      say('owns', owned())
    })
  } else if (command === 'drain') {
    process.on('SIGTERM', () => {
      say('drains')
    })
    say('will drain')
  } else if (command === 'emit') {
    process.emit('SIGTERM')
  } else if (command === 'set') {
    void cluster
      .map('m')
      .set(argument, value)
      .then(() => {
        say('set', argument)
      })
  } else if (command === 'entries') {
    say('entries', JSON.stringify([...cluster.map('m')].sort()))
  } else if (command === 'block') {
    say('blocks')
    // Nothing else runs here until that file is there.
    const clock = new Int32Array(new SharedArrayBuffer(4))
    // The links count a thread as blocked from 100 ms on.
    Atomics.wait(clock, 0, 0, 110)
    while (!existsSync(argument)) Atomics.wait(clock, 0, 0, 10)
    if (value === 'subscribe') cluster.topic('other').subscribe(() => undefined)
    say('blocked', owned())
  } else if (command === 'last-words') {
    for (const text of ['one', 'two', 'three']) void topic.publish(text)
    // By then the first one is being written.
    process.nextTick(() => process.exit())
  } else if (command === 'exit-in-exit') {
    exitAgain = true
    process.exit()
  } else if (command === 'exit') process.exit(Number(argument))
  else if (command === 'end') {
    stop?.()
    // Whatever keeps the process now is not ours.
    process.stdin.destroy()
  }
})
