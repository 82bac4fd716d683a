import { HearsayError } from '../../common/errors.ts'

/** Returns the template that matches a topic's name, if any. */
export type TemplateOf = (topic: string) => string | undefined

const PLACEHOLDER = /\{[^{}]+\}/

/**
 * Parses the option `topicTemplates`. The first template that matches a whole name is used.
 * @throws HearsayError ERR_CONFIG
 */
export function readTemplates(given: unknown = []): TemplateOf {
  if (!Array.isArray(given) || !given.every(isTemplate)) {
    const text =
      "`topicTemplates` must be a list of names with placeholders, such as ['user:{id}']."
    throw new HearsayError('ERR_CONFIG', text)
  }
  const templates = given.map((template) => ({ template, parts: template.split(PLACEHOLDER) }))
  return (topic) => templates.find(({ parts }) => fits(topic, parts))?.template
}

function isTemplate(given: unknown): given is string {
  return typeof given === 'string' && PLACEHOLDER.test(given)
}

/** Whether the name has these parts in order, with at least one character between each two. */
function fits(topic: string, parts: readonly string[]): boolean {
  const [first, last] = [parts[0], parts[parts.length - 1]]
  if (!topic.startsWith(first) || !topic.endsWith(last)) return false
  let end = first.length
  for (const part of parts.slice(1, -1)) {
    const start = topic.indexOf(part, end + 1)
    if (start < 0) return false
    end = start + part.length
  }
  return end < topic.length - last.length
}
