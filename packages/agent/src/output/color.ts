import { styleText } from 'node:util'

export type Hue = 'red' | 'green' | 'yellow' | 'blue' | 'cyan' | 'dim' | 'bold'

export type Paint = (hue: Hue, text: string) => string

export const plain: Paint = (_hue, text) => text
export const painted: Paint = (hue, text) => styleText(hue, text, { validateStream: false })

export const colorChoices = ['auto', 'always', 'never'] as const
export type ColorChoice = (typeof colorChoices)[number]

/**
 * Chooses whether to use colours, according to `--color`. `auto` uses them on a terminal that
 * supports them, unless NO_COLOR is set.
 */
export function choosePaint(
  choice: ColorChoice,
  isTerminal: boolean,
  environment: Readonly<Record<string, string | undefined>>,
): Paint {
  if (choice !== 'auto') return choice === 'always' ? painted : plain
  const { NO_COLOR = '', TERM } = environment
  return isTerminal && NO_COLOR === '' && TERM !== 'dumb' ? painted : plain
}

/**
 * The symbol and colour of each member state. A state is always shown with its name and symbol, so
 * that it can be read without colour.
 */
const states: Readonly<Record<string, readonly [mark: string, hue: Hue]>> = {
  alive: ['●', 'green'],
  suspect: ['?', 'yellow'],
  failed: ['✗', 'red'],
}

export function stateCell(state: string): { readonly text: string; readonly hue: Hue } {
  const [mark, hue] = states[state] ?? ['○', 'dim']
  return { text: `${mark} ${state}`, hue }
}
