// The first code of the executable, and of the simulator's threads in it. The command's chunks are
// assets, and `loadChunk` runs each when it is first needed, from code that the build has compiled.
// Node's own code cache covers only a single script, and warns if NODE_OPTIONS sets a heap size.
const { join } = require('node:path')
const { getRawAsset } = require('node:sea')
const { compileFunction } = require('node:vm')

const modules = new Map()

function loadChunk(name) {
  if (modules.has(name)) return modules.get(name).exports
  const module = { exports: {} }
  modules.set(name, module)
  const filename = join(process.execPath, name)
  const source = Buffer.from(getRawAsset(name)).toString()
  // If the cache does not fit V8's flags, V8 compiles the source instead.
  const cachedData = new Uint8Array(getRawAsset(`${name}.cache`))
  const parameters = ['exports', 'require', 'module', '__filename', '__dirname']
  const run = compileFunction(source, parameters, { filename, cachedData })
  run.call(module.exports, module.exports, requireOfChunk, module, filename, process.execPath)
  return module.exports
}

/** The drivers try optional packages, such as `kerberos`. Those are never loaded from the disk. */
function requireOfChunk(id) {
  const found = id.startsWith('./') ? loadChunk(id.slice(2)) : process.getBuiltinModule(id)
  if (found !== undefined) return found
  const message = `The hearsay executable does not contain the package ${id}.`
  throw Object.assign(new Error(message), { code: 'MODULE_NOT_FOUND' })
}
