// A server of adapters.suite.ts: its clients chat by Socket.IO, and it has a job for each second.
import { joinCluster } from 'hearsay'
import { coordinator } from 'hearsay/node-cron'
import { createAdapter } from 'hearsay/socket.io'
import cron from 'node-cron'
import { Server } from 'socket.io'

const cluster = await joinCluster({ logger: false })
const io = new Server({ adapter: createAdapter(cluster) })
io.on('connection', (socket) => {
  socket.join('room')
  socket.on('say', (text) => io.to('room').emit('said', text))
  socket.on('count', async (answer) => answer((await io.fetchSockets()).length))
})
io.listen(0)

cron.setRunCoordinator(coordinator)
const report = ({ date }) => process.send({ ran: date.getTime() })
cron.schedule('* * * * * *', report, { name: 'report', distributed: true })

io.httpServer.once('listening', () => process.send({ port: io.httpServer.address().port }))
