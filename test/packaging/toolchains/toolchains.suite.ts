// The packed packages in other people's build tools and processes.
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { Process, root, run } from '../../support/index.ts'
import { slowIt, variants } from '../../support/variants.ts'
import { createProject, deploy, hosts, manifests } from './project.ts'

const node = process.execPath
/** Only Next.js loads its adapter, and it has a suite of its own. */
const entryPoints = manifests
  .flatMap(({ name, exports }) => Object.keys(exports).map((path) => name + path.slice(1)))
  .filter((name) => name !== 'hearsay/next')
let project = ''

const inProject = (...command: string[]) => run([node, ...command], { cwd: project })
const start = (app: string, ...command: string[]) =>
  new Process([node, ...command], { cwd: project, env: { HEARSAY_LABEL: app } })
const tool = (path: string) => join(project, '../node_modules', path)

beforeAll(async () => {
  project = await createProject()
  const imports = entryPoints.map((name, index) => `import * as entry${index} from '${name}'\n`)
  const all = `export const entries = [${entryPoints.map((_, index) => `entry${index}`).join()}]`
  writeFileSync(join(project, 'entries.js'), imports.join('') + all)
})

describe('every entry point works', () => {
  const works = `${entryPoints.length} entry points, heard hello, kept a key`

  it.for([
    ...variants('esbuild esm production', 'esbuild cjs production minified', 'esbuild esm'),
    ...variants('vite', 'vite minified', 'esbuild esm minified', 'webpack', 'webpack minified'),
  ])('bundled by %s', async (words) => {
    const bundler = words.split(' ')
    const output = join(project, `built-${bundler.join('-')}`)
    await inProject('bundle.js', output, hosts.join(), ...bundler)
    const programs = readdirSync(output).filter((file) => file.startsWith('main.'))
    expect(await run([node, ...programs], { cwd: deploy(output, hosts) })).toBe(works)
    // The text of one error shows whether the modules and CommonJS were both taken.
    const files = readdirSync(output).map((file) => readFileSync(join(output, file), 'utf8'))
    const copies = files.join().split('joinCluster was called before').length - 1
    expect(copies).toBeLessThanOrEqual(bundler.includes('production') ? 2 : 1)
  })

  for (const [major, name] of Object.entries({ 2: 'nitropack', 3: 'nitro' })) {
    slowIt(`in the default build of Nitro ${major}, which builds Nuxt`, async () => {
      await inProject(tool(`${name}/dist/cli/index.mjs`), 'build')
      const env = { HOST: '127.0.0.1', PORT: `300${major}` }
      const cwd = deploy(join(project, '.output'))
      await new Process([node, 'server/index.mjs'], { cwd, env }).printed('Listening')
      expect(await (await fetch(`http://127.0.0.1:${env.PORT}`)).text()).toBe(works)
    })
  }

  slowIt('in Jest', async () => {
    // Jest cannot require a package that has only ES modules, such as Nest 12.
    const names = entryPoints.filter((name) => name !== 'hearsay/nestjs')
    writeFileSync(join(project, 'entries.json'), JSON.stringify(names))
    const report = await inProject(tool('jest/bin/jest.js'), '--json', '--testTimeout=120000')
    expect(JSON.parse(report)).toMatchObject({ numPassedTests: names.length + 2 })
  })
})

describe('a process', () => {
  it.for(variants('external', 'inlined'))(
    'can be reloaded by Vite when hearsay is %s',
    async (how) => {
      expect(await inProject('reload.js', how)).toBe('runs 1\nruns 2\nruns 3\nlisteners 1')
    },
  )

  it('runs no callback in the async context of a request, not even of the request that loaded hearsay', async () => {
    const [one, two] = [1, 2].map(() => start('context', 'context.js'))
    for (const each of [one, two]) {
      const contexts = { listener: [], handler: [], map: [], singleton: [], serf: [], gossip: [] }
      expect(await each.event({ type: 'contexts' })).toMatchObject(contexts)
    }
  })

  it.for([
    ['exits at once', 1],
    ['leaves first', 0],
  ] as const)(
    'either hands over its rate limit counts or warns that they are lost when its close-with-grace handler %s',
    async ([how, warnings]) => {
      const [old, young] = [1, 2].map(() => start(how, 'shutdown.js', how))
      await Promise.all([old, young].map((each) => each.printed('ready')))
      old.writeLine('take')
      await old.printed('first takes')
      await old.stop()
      expect(old.stderr.match(/rate limit counts of \d+ keys.*leave\(\)/g) ?? []).toHaveLength(
        warnings,
      )
      young.writeLine('take')
      expect((await young.printed('first takes')) === 'first takes 0').toBe(warnings === 0)
    },
  )

  it('with signals: false has no signal listeners', async () => {
    const program = `await (await import('hearsay')).joinCluster({ signals: false, join: [], logger: false })
      console.log(process.eventNames().filter((name) => /^SIG/.test(String(name))).length)`
    expect(await inProject('--input-type=module', '--eval', program)).toBe('0')
  })

  slowIt('with a heap of 64 MiB drops limiter keys instead of aborting', async () => {
    const program = start('heap', '--max-old-space-size=64', 'many-clients.js')
    expect(await program.ended).toBe(0)
    expect(program.events).toMatchObject([{ keys: 36_700, evicted: 500_000 - 36_700 }])
  })

  it('warns if a second thread also joins the cluster', async () => {
    await start('threads', 'threads.js').printed('Another thread of this process')
  })

  it('recognizes the errors of another installed copy of hearsay', async () => {
    const copy = join(project, 'library/node_modules/hearsay')
    cpSync(join(project, 'node_modules/hearsay'), copy, { recursive: true })
    expect(await inProject('copies.cjs')).toBe('true true false')
  })

  it("starts under Node's permission model, and with HEARSAY_JOIN=[]", async () => {
    const flags = ['--permission', '--allow-net', '--allow-worker', `--allow-fs-read=${project}/*`]
    const program = "require('hearsay').joinCluster().then((cluster) => cluster.leave())"
    const options = { cwd: project, env: { HEARSAY_JOIN: '[]' } }
    expect(await run([node, ...flags, '--eval', program], options)).toContain('looks for nobody')
  })

  it("finds its neighbour and shares claims with it under Node's permission model, with the manual's command", async () => {
    const page = readFileSync(join(root, 'docs/guides/toolchains.md'), 'utf8')
    const [command] = /^node --permission[^`]*(?=app\.js)/m.exec(page)
    const program = `require('hearsay').joinCluster().then(async (cluster) => {
      console.log('won', await cluster.claim('report', { ttlMs: 600_000, timeoutMs: 60_000 }))
      setInterval(() => console.log('members', cluster.members.length), 50)
    })`
    const line = `exec ${command.replace('node', '"$0"')} --eval "$1"`
    const both = [1, 2].map(() => new Process(['sh', '-c', line, node, program], { cwd: project }))
    await Promise.all(both.map((each) => each.printed('members 2')))
    const results = await Promise.all(both.map((each) => each.printed(/^won /)))
    expect(results.sort()).toEqual(['won false', 'won true'])
    expect(both.map(({ stderr }) => stderr).join()).not.toContain('hearsay:')
  })

  it("keeps a store on disk under Node's permission model, with the manual's flags", async () => {
    const page = readFileSync(join(root, 'docs/guides/toolchains.md'), 'utf8')
    const [flags] = /(?<=`)--allow-worker [^`]*data[^`]*/.exec(page)
    const program = "import('./store.js').then((s) => s.storeAndReopen('data')).then(console.log)"
    const command = `exec "$0" --permission --allow-fs-read=. ${flags} --no-warnings --eval "$1"`
    rmSync(join(project, 'data'), { recursive: true, force: true })
    expect(await run(['sh', '-c', command, node, program], { cwd: project })).toBe('kept')
  })

  it('names the flags that it lacks for the temporary folder', async () => {
    const flags = ['--permission', '--allow-net', '--allow-worker', '--allow-fs-read=.']
    const program = start('denied', ...flags, '--eval', "require('hearsay').joinCluster()")
    const folders = join(tmpdir(), 'hearsay-*')
    await program.printed(`--allow-fs-read="${folders}" --allow-fs-write="${folders}"`)
  })
})
