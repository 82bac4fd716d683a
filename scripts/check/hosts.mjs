import { obstacle } from '../../test/chaos/namespaces.mjs'
import { skip, typeScriptTool } from './commands.mjs'

export async function hosts() {
  const reason = await obstacle()
  return reason === undefined ? typeScriptTool('test/hosts/main.ts') : skip(reason)
}
