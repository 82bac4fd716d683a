import { readFileSync } from 'node:fs'

/**
 * Returns the content of a file in page/. The build replaces this module with one that embeds those
 * files.
 */
export function pageText(name: string): string {
  return readFileSync(new URL(`../../page/${name}`, import.meta.url), 'utf8')
}
