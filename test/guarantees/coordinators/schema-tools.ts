import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, vi } from 'vitest'
import { installNpm, root, run, temporaryFolder } from '../../support/index.ts'
import { coordinatorAt } from './clients.ts'
import { connect, job, never } from './support.ts'

const DIALECTS = {
  mysql: "import { int, mysqlTable as table } from 'drizzle-orm/mysql-core'",
  postgresql: "import { integer as int, pgTable as table } from 'drizzle-orm/pg-core'",
}

/** The manual's setting keeps `drizzle-kit push` off the tables. Without it, hearsay warns. */
export async function checkDrizzlePush(dialect: keyof typeof DIALECTS, url: string) {
  const tools = await installNpm('drizzle', 'drizzle-kit@0.31', 'drizzle-orm@0.45')
  const page = readFileSync(join(root, 'docs/guides/coordinators.md'), 'utf8')
  const [setting] = /tablesFilter: \[.*?\]/.exec(page) ?? []
  const cwd = temporaryFolder()
  symlinkSync(join(tools, 'node_modules'), join(cwd, 'node_modules'))
  const push = (column: string, more = '') => {
    const table = `export const users = table('users', { id: int('id'), ${column} })`
    writeFileSync(join(cwd, 'schema.ts'), `${DIALECTS[dialect]}\n${table}`)
    const config = `dialect: '${dialect}', schema: 'schema.ts', dbCredentials: { url: '${url}' }`
    writeFileSync(join(cwd, 'drizzle.config.ts'), `export default { ${config}, ${more} }`)
    return run([process.execPath, 'node_modules/drizzle-kit/bin.cjs', 'push', '--force'], { cwd })
  }
  const warn = vi.fn()
  const { leases } = await connect(coordinatorAt(url), 'shop', warn)
  const claim = (holder: string) => leases.claim({ ...job, holder }, never())
  await expect.poll(() => claim('one')).toBe(true)

  expect(await push('', setting)).toContain('Changes applied')
  expect([await claim('two'), warn.mock.calls]).toEqual([false, []])

  await push("age: int('age')")
  await expect.poll(() => claim('two')).toBe(true)
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringMatching(/were dropped.*drizzle-kit/))
}
