// Loaded before a replica. From its first request on, every turn of its event loop takes 100 ms.
// It blocks without computing, so that three replicas fit on a machine with two cores.
import { subscribe } from 'node:diagnostics_channel'

const cell = new Int32Array(new SharedArrayBuffer(4))
let isBusy = false

function step() {
  Atomics.wait(cell, 0, 0, 100)
  setImmediate(step)
}

subscribe('http.server.request.start', () => {
  if (!isBusy) setImmediate(step)
  isBusy = true
})
