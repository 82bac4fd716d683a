// npm runs this for `npm pack` and for an install from a git URL, which both need a build. It also
// runs it after every install in a checkout, which must stay quick and may lack the build tools.
import { resolve, sep } from 'node:path'

const root = resolve(import.meta.dirname, '../..')
const startedIn = resolve(process.env.INIT_CWD ?? root)
if (process.env.npm_command === 'pack' || !(startedIn + sep).startsWith(root + sep))
  await import('../build.mjs')
