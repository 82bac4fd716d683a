import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** The translation has the same transcripts, which `npm test` checks. */
const [path, translation] = ['docs', 'docs/zh'].map((folder) =>
  join(import.meta.dirname, `../../../${folder}/operations/runbook.md`),
)
/** The scenes that the runbook leaves out. */
const others = join(import.meta.dirname, 'transcripts.md')
/** What the runbook shows of a scene stands below a comment with its name. */
const shown = /<!-- scene ([\w-]+): npm run runbook -->\n```text\n([\s\S]*?)\n```/g

export function writePage(outputs: ReadonlyMap<string, string>): void {
  for (const page of [path, translation, others])
    writeFileSync(page, withOutputs(readFileSync(page, 'utf8'), outputs))
}

function withOutputs(page: string, outputs: ReadonlyMap<string, string>): string {
  return page.replace(shown, (whole, name: string, before: string) => {
    const output = outputs.get(name)
    if (output === undefined || isSame(output, before)) return whole
    return `<!-- scene ${name}: npm run runbook -->
\`\`\`text
${output}
\`\`\``
  })
}

/** Where the page says something else than what was seen today. */
export function differences(outputs: ReadonlyMap<string, string>): string[] {
  const recorded = readFileSync(path, 'utf8') + readFileSync(others, 'utf8')
  const page = new Map(
    [...recorded.matchAll(shown)].map(([, name = '', text = '']) => [name, text]),
  )
  return [...outputs].flatMap(([name, output]) => {
    const before = page.get(name)
    if (before !== undefined && isSame(output, before)) return []
    return [`The transcript of the scene ${name} is out of date: run npm run runbook.\n${output}`]
  })
}

function isSame(one: string, other: string): boolean {
  return stable(one) === stable(other)
}

/**
 * What is the same in each run: commands, and what the doctor says first, but for figures and times.
 * What it says after the repair depends on the moment: a member may still be suspected.
 */
function stable(text: string): string {
  const kept: string[] = []
  let isOurs = false
  let hasAsked = false
  for (const line of text.split('\n')) {
    const command = /^[\w-]*\$ (.*)/.exec(line)
    // Whom one in the smaller half has lost by then depends on the moment.
    if (command !== null) {
      const isDoctor = line.startsWith('$ hearsay doctor')
      isOurs = (isDoctor && !hasAsked) || /^.*\$ hearsay (keys|kv)/.test(line)
      hasAsked ||= isDoctor
    }
    // Whether a cut-off agent already counts the others as down depends on the moment too.
    const namesLost = /^Warning: .* (is down|are down|could not be asked)\./.test(line)
    if (command !== null || (isOurs && !namesLost)) kept.push(line)
  }
  return kept
    .join('\n')
    .replaceAll(/\b[\da-f-]{16,}\b/g, 'ID')
    .replaceAll(/\d[\d.,]*( (d|h|min|s|ms)\b)?( \d+ (h|min|s)\b)?/g, 'N')
    .replaceAll(/ +/g, ' ')
}
