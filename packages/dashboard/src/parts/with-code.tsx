import type { ComponentChildren } from 'preact'

/** Shows the parts of a sentence that the agent has put between backticks as code. */
export function withCode(text: string): ComponentChildren {
  // `split` returns the captured parts at the odd positions.
  return text
    .split(/`([^`]+)`/)
    .map((part, index) => (index % 2 === 0 ? part : <code key={part}>{part}</code>))
}
