export function readFlags<Name extends string>(
  title: string,
  numbers: Record<Name, [value: number, meaning: string]>,
): Record<Name, number> & { readonly library?: string }
export function progress(text: string): void
export class Report {
  constructor(title: string, flags: object, settings: Record<string, string>)
  table(head: readonly string[], rows: readonly (readonly string[])[]): void
  plainTable(head: readonly string[], rows: readonly (readonly string[])[]): void
  keep(name: string, figures: object): void
  finish(): void
}
export function median(values: readonly number[]): number
export function percentile(values: readonly number[], part: number): number
export function whole(value: number): string
export function ratio(value: number): string
