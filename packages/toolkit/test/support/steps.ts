/** Makes the application of a virtual process work in steps, with one turn of the loop between them. */
export function keepBusy({ runtime: { clock } }, stepMsAt) {
  let isResting = false
  const application = { steps: 0, rest: () => (isResting = true) }
  const step = () => {
    if (isResting) return
    clock.spend(stepMsAt(application.steps++))
    clock.defer(step)
  }
  clock.defer(step)
  return application
}

/** Returns a function that gives the longest time for which no timer of the process could run. */
export function watchStalls({ node: { clock } }) {
  let longestMs = 0
  const tick = (previous) => {
    const now = clock.now()
    longestMs = Math.max(longestMs, now - previous - 1)
    clock.after(1, () => tick(now))
  }
  tick(clock.now())
  return () => longestMs
}
