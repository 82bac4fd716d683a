// The application's own parts: a room with its storage, and a stand-in for a language model.
import { readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'

const { DATA = '.', WORD_MS = '150', WORDS = '80' } = process.env
const FILE = join(DATA, 'lobby.json')
const MOST_MESSAGES = 1_000

export class Room {
  private messages: string[]
  private readonly home: string
  private readonly changed: () => unknown

  constructor(messages: string[], home: string, changed: () => unknown) {
    this.messages = messages
    this.home = home
    this.changed = changed
  }

  async say(text: string): Promise<void> {
    const messages = [...this.messages, text].slice(-MOST_MESSAGES)
    await save(messages)
    this.messages = messages
    this.changed()
  }

  read(): { home: string; messages: string[] } {
    return { home: this.home, messages: this.messages }
  }
}

export async function load(): Promise<string[]> {
  const text = await readFile(FILE, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return '[]'
    throw error
  })
  return JSON.parse(text) as string[]
}

async function save(messages: string[]): Promise<void> {
  await writeFile(`${FILE}.new`, JSON.stringify(messages))
  await rename(`${FILE}.new`, FILE)
}

/** Numbered words, so that you can see that none is missing or repeated. */
export async function* generate(by: string, signal: AbortSignal): AsyncGenerator<string> {
  yield `${by} says:`
  for (let word = 1; word <= Number(WORDS); word++) {
    await pause(Number(WORD_MS), undefined, { signal })
    yield ` ${word}`
  }
}
