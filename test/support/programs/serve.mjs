// Loads a module, and calls its exports for `Program`. This is JavaScript since it is what makes
// TypeScript loadable: a flag for that would also slow down each worker thread.
import * as module from 'node:module'
import { pathToFileURL } from 'node:url'

process.argv.splice(1, 1)
const file = process.argv[1]
process.on('disconnect', () => process.exit(1))

if (file.endsWith('.ts')) {
  // Without the `resolve` hook, the names of our packages lead to what is built.
  const hooks = new URL('../../../scripts/typescript-hooks.mjs', import.meta.url)
  const onlyLoad = `export { load } from ${JSON.stringify(hooks)}`
  if (module.registerHooks) module.registerHooks({ load: (await import(hooks)).load })
  else module.register(`data:text/javascript,${encodeURIComponent(onlyLoad)}`)
}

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
