import { decodeStored, prefixOf } from 'hearsay/internal'
import { HttpProblem } from '../../../contract/problem.ts'
import type { AgentServices } from './agent-services.ts'

const askMs = 1_000

/**
 * An application's maps are kept in the key/value store, as `MAP/KEY` with the name percent-encoded.
 * This refuses the two writes that go wrong there: one that misses the map because its name is not
 * encoded, and one that erases a value because the new one is not JSON. Other keys are not its concern.
 *
 * @param answers is shared by the writes of a batch. Too many questions would go unanswered
 * @returns undefined if the write is harmless, so that such writes neither wait nor change their order
 * @throws HttpProblem 409, by the promise
 */
export function checkMapWrite(
  { inspector, store }: AgentServices,
  key: string,
  value: Uint8Array,
  answers?: Map<string, Promise<boolean>>,
): Promise<void> | undefined {
  const name = key.slice(0, Math.max(0, key.indexOf('/')))
  if (name === '' || inspector?.maps.hasProcesses !== true) return undefined
  const refuseIfUsed = async (map: string, why: string): Promise<void> => {
    const isUsed = answers?.get(map) ?? inspector.maps.isUsed(map, askMs)
    answers?.set(map, isUsed)
    if (!(await isUsed)) return
    const text = `The application uses the map ${JSON.stringify(map)}, ${why}. Nothing was changed.`
    const hint = 'Use PUT /v1/maps/{map}/{key} (hearsay map set), with JSON as the value.'
    throw new HttpProblem('ERR_DATA', text, { status: 409, hint })
  }
  const prefix = prefixOf(name)
  if (prefix !== `${name}/` && store.list({ prefix, limit: 1 }).entries.length > 0) {
    return refuseIfUsed(name, `whose keys begin with ${prefix}`)
  }
  const map = decodedName(name)
  const before = store.get(key)?.value
  if (map === undefined || before === undefined) return undefined
  const erases = decodeStored(value) === undefined && decodeStored(before) !== undefined
  return erases
    ? refuseIfUsed(map, 'and would lose this key, because the value is not JSON')
    : undefined
}

function decodedName(name: string): string | undefined {
  try {
    return decodeURIComponent(name)
  } catch {
    return undefined
  }
}
