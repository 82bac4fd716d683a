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
const MANY = 3_000
/** Publishes many numbers, as soon as so many processes listen. */
const burst = async (listeners: number): Promise<void> => {
  while ((await topic.publish('begin')).receivers < listeners);
  say('publishes')
  for (let number = 0; number < MANY; number++) {
    if (number === MANY / 2) say('half')
    void topic.publish(`${number}`)
    if (number % 10 === 0) await new Promise((resolve) => setImmediate(resolve))
  }
}
const upper = (text: string, { from }: { readonly from: string }): string => {
  if (text === 'no') throw Object.assign(new Error('not that'), { code: 'E_NO' })
  return `${text.toUpperCase()} for ${from}`
}
createInterface(process.stdin).on('line', (line) => {
  const [command, argument, value] = line.split(' ')
  if (command === 'subscribe') {
    stop = topic.subscribe((text, { from }) => {
      say('got', text, from)
    })
    say('subscribed')
  } else if (command === 'count') {
    const next = new Map<string, number>()
    topic.subscribe((text, { from }) => {
      if (text === 'begin') return
      const expected = next.get(from) ?? 0
      if (Number(text) !== expected) say('expected', expected, 'of', from, 'not', text)
      next.set(from, Number(text) + 1)
      if (Number(text) === MANY - 1) say('all of', from)
    })
    say('counts')
  } else if (command === 'burst') {
    void burst(Number(argument))
  } else if (command === 'publish') {
    void topic.publish(argument).then(({ receivers }) => {
      say('published', receivers)
    })
  } else if (command === 'handle') {
    cluster.handle('upper', upper)
    say('handles')
  } else if (command === 'ask') {
    const [member, text] = argument.split('/')
    cluster.ask<typeof upper>(member, 'upper', text).then(
      (answer) => say('answer', answer),
      (error: unknown) => say('error', (error as { code: string }).code, String(error)),
    )
  } else if (command === 'track') {
    cluster.presence('room').track(argument, { at: cluster.self.name })
  } else if (command === 'watch') {
    cluster.presence('room', { graceMs: 100 }).on('change', ({ joined, left }) => {
      say('online', joined.join(), 'offline', left.join())
    })
    say('list', JSON.stringify(cluster.presence('room').list()))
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
  } else if (command === 'set') {
    void cluster
      .map('m')
      .set(argument, value)
      .then(() => {
        say('set', argument)
      })
  } else if (command === 'entries') {
    say('entries', JSON.stringify([...cluster.map('m')].sort()))
  } else if (command === 'owner') {
    say('owner', cluster.owner(argument, { handles: 'upper' })?.name)
  } else if (command === 'ask-owner') {
    cluster.ask<typeof upper>({ owner: argument }, 'upper', argument).then(
      (answer) => say('answer', answer),
      (error: unknown) => say('error', String(error)),
    )
  } else if (command === 'singleton') {
    cluster.singleton('work', async ({ signal }) => {
      say('runs')
      // Looks as often as it can, and so before any timer when it stood still.
      for (let last = performance.now(), isAborted = false; !isAborted; ) {
        const now = performance.now()
        isAborted = signal.aborted
        if (now - last > 2_500) say('first look', isAborted)
        last = now
        await new Promise((resolve) => setImmediate(resolve))
      }
      say('ends')
    })
    say('takes part')
  } else if (command === 'block') {
    say('blocks')
    // Nothing else runs here until that file is there.
    const clock = new Int32Array(new SharedArrayBuffer(4))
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
