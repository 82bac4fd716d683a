import { isPrintable } from './printable.ts'

export function shellQuote(name: string): string {
  if (/^[\w./:=@%,+-]+$/.test(name)) return name
  if (isPrintable(name)) return `'${name.replaceAll("'", "'\\''")}'`
  // Control characters must be escaped for the terminal, and a shell interprets escapes only inside
  // $'…'.
  const bytes = Buffer.from(name).toString('latin1')
  const escaped = (byte: string): string => `\\x${Buffer.from(byte, 'latin1').toString('hex')}`
  return `$'${bytes.replace(/[^ -~]|['\\]/g, escaped)}'`
}
