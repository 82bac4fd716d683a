const defaultAgents = ['http://127.0.0.1:4001/', 'http://localhost:4001/']

/**
 * Adds `--http` to a suggested `hearsay` command, so that it reaches the agent that serves the page.
 * The agent cannot do this, because it does not know how the browser reached it.
 * @param base the page's URL
 */
export function commandAt(command: string, base: string): string {
  const url = new URL('.', base).href
  // The commands `agent` and `cluster` start agents, and do not call one.
  const needsAgent = /^hearsay (?!agent |cluster |(doctor|keys|kv) .*--http )/.test(command)
  if (!needsAgent || defaultAgents.includes(url)) return command
  const address = url.replace(/\/$/, '').replace(/^http:\/\/(?=[^/]+:\d+$)/, '')
  const quoted = /^[\w.:/-]+$/.test(address) ? address : `'${address.replaceAll("'", '%27')}'`
  // The flag must come before any `--`, because words after it are operands.
  return command.replace(/^hearsay \w+(?= -- )|$/, (start) => `${start} --http ${quoted}`)
}
