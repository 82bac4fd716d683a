import cluster from 'node:cluster'
import { joinCluster } from 'hearsay'

// Two workers of node:cluster, which share the ports that they listen on: each asks the other. At a
// line on its standard input, the primary lets them go.

if (cluster.isPrimary) {
  for (const _ of [1, 2]) cluster.fork()
  cluster.on('listening', () => {
    console.log('listening')
  })
  cluster.on('exit', (_, code) => {
    console.log('ended', code)
  })
  process.stdin.once('data', () => {
    cluster.disconnect()
    process.stdin.destroy()
  })
} else {
  const joined = await joinCluster()
  joined.handle('port', () => joined.self.port)
  await joined.ready({ members: 2 })
  for (const member of joined.members) {
    const port = await askUntilAnswered(member.name)
    const isOther = member.name !== joined.self.name
    console.log(isOther ? 'other' : 'self', port === member.port)
  }

  async function askUntilAnswered(name: string): Promise<unknown> {
    for (;;) {
      try {
        return await joined.ask(name, 'port', null)
      } catch {
        // It does not answer to that yet.
        await new Promise((resolve) => setTimeout(resolve, 20))
      }
    }
  }
}
