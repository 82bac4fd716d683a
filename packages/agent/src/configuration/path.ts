import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { Refusal, readGiven } from './refusal.ts'

/**
 * Parses the name of a file or folder. It expands a leading `~`, because no shell does that in a
 * configuration file, an environment file or `--flag=~/x`.
 */
export function readPath(text: string): string {
  if (text === '' || text.includes('\0')) throw new Refusal('the name of a file or folder')
  if (!text.startsWith('~')) return text
  // Release 0.14 took the `~` literally, so that folder may hold an agent's data.
  if (existsSync(text)) {
    throw new Refusal(`./${text} for the one in the current folder, or else a full path`)
  }
  if (!/^~($|[/\\])/.test(text)) throw new Refusal(`a full path, or ./${text}`)
  return join(homedir(), text.slice(1))
}

export function pathOperand(text: string): string {
  return readGiven('The file', () => readPath(text), `"${text}"`)
}
