import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import ts from 'typescript'
import { prose } from './exports.ts'

const sources = [
  ['hearsay', 'packages/toolkit/src/common/errors.ts'],
  ['@hearsay/memberlist', 'packages/memberlist/src/errors.ts'],
  ['@hearsay/kv', 'packages/kv/src/errors.ts'],
] as const

/** Every code, with the comment that stands above it. */
export function errorPage(): string[] {
  return sources.flatMap(([name, file]) => [`## ${name}`, table(file)])
}

function table(file: string): string {
  const text = readFileSync(fileURLToPath(new URL(`../../${file}`, import.meta.url)), 'utf8')
  const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true)
  const rows: string[] = []
  const look = (node: ts.Node): void => {
    if (
      ts.isStringLiteral(node) &&
      node.text.startsWith('ERR_') &&
      ts.isArrayLiteralExpression(node.parent)
    ) {
      const comment = text.slice(node.getFullStart(), node.getStart())
      const meaning = comment.replace(/^\s*,?\s*\/\*\*|\*\/\s*$|^\s*\* ?/gm, '').trim()
      rows.push(`| \`${node.text}\` | ${prose(meaning.replace(/\s+/g, ' '))} |`)
    }
    ts.forEachChild(node, look)
  }
  look(source)
  if (rows.length === 0) throw new Error(`${file} has no error codes.`)
  return ['| code | what happened |', '| --- | --- |', ...rows].join('\n')
}
