// Loads a module, and calls its exports for `Program`. This is JavaScript since it turns on the
// compile cache: a flag for that would also slow down each worker thread.
import { pathToFileURL } from 'node:url'
import '../../../scripts/compile-cache.mjs'

process.argv.splice(1, 1)
const file = process.argv[1]
process.on('disconnect', () => process.exit(1))

process.on('message', async ({ id, name, args }) => {
  if (id === undefined) return
  try {
    if (typeof program[name] !== 'function') throw new Error(`${file} exports no ${name}().`)
    process.send({ replyTo: id, value: await program[name](...args) })
  } catch (thrown) {
    const error = thrown instanceof Error ? thrown : new Error(String(thrown))
    const fields = Object.entries(error).filter(([, value]) => Object(value) !== value)
    const { name, message, stack } = error
    process.send({ replyTo: id, error: { ...Object.fromEntries(fields), name, message, stack } })
  }
})
const program = await import(pathToFileURL(file))
process.send({ replyTo: 0 })
