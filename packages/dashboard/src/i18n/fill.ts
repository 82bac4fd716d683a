/** The names of the `{placeholders}` in a string, as a union type. */
export type Placeholders<Text extends string> = Text extends `${string}{${infer Name}}${infer Rest}`
  ? Name | Placeholders<Rest>
  : never

/** Replaces names in braces by their values. In `{count} [key|keys]`, the value picks the form. */
export function fill(text: string, values: Readonly<Record<string, string | number>>): string {
  return text.replace(
    /\{(\w+)\}(?: \[([^|\]]+)\|([^\]]+)\])?/g,
    (whole, name: string, one?: string, several?: string) => {
      const value = values[name] ?? whole
      return one === undefined ? String(value) : `${value} ${value === 1 ? one : several}`
    },
  )
}
