type Attributes = Readonly<Record<string, string | number>>

/** Formats an SVG element. The content must already be escaped. */
export function tag(name: string, attributes: Attributes, content = ''): string {
  const parts = Object.entries(attributes).map(
    ([key, value]) => ` ${key}="${markup(String(value))}"`,
  )
  return content === ''
    ? `<${name}${parts.join('')}/>`
    : `<${name}${parts.join('')}>${content}</${name}>`
}

const entities: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
}

/** Escapes plain text for use in SVG or HTML. */
export function markup(text: string): string {
  return text.replace(/[&<>"]/g, (character) => entities[character] ?? '')
}

export function number(value: number): string {
  return String(Math.round(value * 10) / 10)
}

export function line(className: string, x1: number, x2: number, y1: number, y2: number): string {
  const ends = { x1: number(x1), x2: number(x2), y1: number(y1), y2: number(y2) }
  return tag('line', { class: className, ...ends })
}
