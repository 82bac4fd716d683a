import { randomBytes } from 'node:crypto'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { io } from 'socket.io-client'
import { beforeAll, describe, expect, it } from 'vitest'
import { dueOfCron } from '../../../packages/toolkit/src/adapters/nestjs/due.ts'
import { defer, installNpm, Process, root, run, startProgram, until } from '../../support/index.ts'
import { IS_ALL, slowIt, variants } from '../../support/variants.ts'
import { createProject } from './project.ts'

const own = ['common', 'core', 'platform-express', 'platform-socket.io', 'websockets']
const majors = variants(
  { major: 11, schedule: 6, type: 'commonjs', jest: ['jest@29'] },
  // Jest cannot require a package that has only ES modules.
  { major: 12, schedule: 12, type: 'module', jest: [] },
)

describe.each(majors)(
  'a NestJS $major application built as $type',
  ({ major, schedule, type, jest }) => {
    let installed: string
    let project: string
    let compiler: Process

    beforeAll(async () => {
      const nest = [...own.map((name) => `${name}@${major}`), `schedule@${schedule}`, 'throttler@6']
      const tools = IS_ALL ? ['esbuild@0.28', ...jest] : []
      const others = ['reflect-metadata', 'rxjs', '@types/node@26', ...tools]
      installed = await installNpm(
        `nestjs-${major}`,
        ...nest.map((each) => `@nestjs/${each}`),
        ...others,
      )
      const linked = ['@nestjs', '@types', 'cron', 'socket.io', 'socket.io-adapter']
      project = await createProject(installed, linked, type)
      const flags =
        '--module nodenext --target es2025 --strict --skipLibCheck --types node --experimentalDecorators --emitDecoratorMetadata'
      const tsc = join(root, 'node_modules/@typescript/native/bin/tsc')
      compiler = new Process([process.execPath, tsc, ...flags.split(' '), 'nest-app.ts'], {
        cwd: project,
      })
      await compiler.ended
    })

    it('compiles with the types that `npm run build` wrote', () => {
      expect(compiler.output.trim()).toBe('')
    })

    it('runs each job once, keeps rate limits and reaches all clients during a rolling deploy', async () => {
      const env = {
        APP_KEY: randomBytes(32).toString('base64'),
        HEARSAY_BIND: '127.0.0.1',
        NO_COLOR: '1',
      }
      const started = []
      const start = async () => {
        const child = new Process([process.execPath, 'nest-app.js'], { cwd: project, env })
        started.push(child)
        const { url } = await child.event({ type: 'listening' })
        const socket = io(`${url}/chat`, {
          path: '/live',
          transports: ['websocket'],
          reconnection: false,
        })
        defer(() => socket.close())
        const heard = []
        socket.on('said', (text) => heard.push(text))
        const get = (path) => fetch(`${url}/${path}`, { headers: { connection: 'close' } })
        return { child, socket, heard, get }
      }
      const events = (type) =>
        started.flatMap((each) => each.events.filter((event) => event.type === type))
      const settle = async (text) => {
        for (const { socket } of replicas)
          await expect.poll(() => socket.emitWithAck('count')).toBe(3)
        replicas[0].socket.emit('say', text)
        await expect
          .poll(() => replicas.map(({ heard }) => heard.filter((each) => each === text).length))
          .toEqual([1, 1, 1])
        const runs = events('began').length
        await until('more runs', () => events('began').length >= runs + 3)
      }
      const users = ['ann', 'bob', 'cy', 'di']
      const statuses = users.map(() => [])
      const request = async () => {
        for (const [index, user] of users.entries()) {
          for (const { get } of replicas)
            statuses[index].push((await get(`limited/${user}`)).status)
        }
      }

      const begin = Date.now()
      const replicas = [await start(), ...(await Promise.all([start(), start()]))]
      await settle('before')
      expect(await (await replicas[0].get('by-hand')).json()).toEqual(['by hand', 'by hand'])
      await Promise.all(replicas.map(({ get }) => get('block')))
      await settle('after a late timer')
      for (const round of [1, 2, 3]) {
        await request()
        replicas.push(await start())
        const [old] = replicas.splice(0, 1)
        expect(await old.child.stop()).toBe('SIGTERM')
        await settle(`round ${round}`)
      }
      await request()
      for (const each of statuses)
        expect(each).toEqual([...Array(5).fill(200), ...Array(7).fill(429)])
      // Ignore the last runs, since no process takes a run once all are leaving.
      const end = Date.now() - 2_000
      await settle('after')
      await Promise.all(replicas.map(({ child }) => child.stop()))

      for (const [job, periodMs] of [
        ['Reports.send', 2_000],
        ['sync', 1_000],
        ['Reports.poll', 1_000],
      ] as const) {
        const prefix = `nestjs:${job}:`
        const claims = events('claim').filter(({ key }) => key.startsWith(prefix))
        const dueOf = ({ key }) => Date.parse(key.slice(prefix.length))
        const won = claims.filter((each) => each.won).map(dueOf)
        const due = [...new Set(claims.map(dueOf))].filter((at) => at < end)
        expect(won.filter((at) => at < end).sort()).toEqual(due.sort())
        expect(due.filter((at) => at % periodMs !== 0)).toEqual([])
        expect(due.length).toBeGreaterThan(1)
        const count = (type) => events(type).filter((each) => each.job === job).length
        expect([count('began'), count('ended')]).toEqual([won.length, won.length])
        expect(won.length).toBeLessThanOrEqual((Date.now() - begin) / periodMs + 1)
      }
      const output = started.map((each) => each.output).join('\n')
      expect(output).toMatch(/LOG \[Hearsay\] /)
      expect(output).not.toContain('ERROR')
    })

    describe.concurrent('scheduled jobs', () => {
      const situation = async (name: string, ...args: unknown[]) => {
        const options = { cwd: project, env: { HEARSAY_LABEL: `${name}-${args.join()}` } }
        return (await startProgram(join(project, 'nest-jobs.mjs'), options)).call(name, ...args)
      }

      it('finish before Nest destroys any provider, and do not start afterwards', async () => {
        expect(await situation('closing')).toEqual(['old with database', 'new with database'])
      })

      it('run in both instances of a class if each instance has a name, and otherwise stop the start', async () => {
        expect(await situation('tenants', true)).toBe('both ran')
        expect(await situation('tenants', false)).toMatch(
          /^ERR_CONFIG: .*two instances have Sync\.run in Part/,
        )
      })

      it('run when they are triggered manually', async () => {
        expect(await situation('byHand')).toBe(2)
      })

      it('run once per cluster if they are added at runtime and opt in, and cause a warning if they do not opt in', async () => {
        const { runs, periods, warnings } = await situation('added')
        expect(runs).toBeLessThanOrEqual(periods)
        expect(warnings).toEqual([expect.stringContaining('The job replaced was added with')])
      })

      it('keep running when another Nest application in the process closes', async () => {
        expect(await situation('shared')).toEqual(['healthy', 'leaving'])
      })
    })

    slowIt('serves a gateway from a bundle that is placed next to node_modules', async () => {
      const absent = ['class-validator', 'class-transformer', '@nestjs/microservices']
      const flags = ['--bundle', '--platform=node', '--keep-names', '--outfile=bundle.cjs']
      const esbuild = join(installed, 'node_modules/.bin/esbuild')
      const externals = absent.map((name) => `--external:${name}`)
      await run([esbuild, 'nest-gateway.cjs', ...flags, ...externals], { cwd: project })
      expect(await run([process.execPath, 'bundle.cjs'], { cwd: project })).toBe('200')
    })

    if (jest.length > 0) {
      slowIt('serves a gateway in Jest 29', async () => {
        const config = JSON.stringify({
          transform: {},
          testRegex: 'nest-gateway.cjs$',
          moduleFileExtensions: ['js', 'cjs', 'json'],
        })
        const command = [process.execPath, join(installed, 'node_modules/jest/bin/jest.js')]
        await run([...command, '--config', config], { cwd: project })
      })
    }

    it('computes the scheduled time of a cron job whose timer fired late', () => {
      const { CronJob } = createRequire(join(installed, 'package.json'))('cron')
      const due = (cronTime, zone, now) => {
        const at = dueOfCron(CronJob.from({ cronTime, onTick() {}, ...zone }), Date.parse(now))?.at
        return at && new Date(at).toISOString().slice(0, 19)
      }
      const utc = { timeZone: 'UTC' }
      expect(due('0 3 * * *', utc, '2026-05-01T03:00:00.000Z')).toBe('2026-05-01T03:00:00')
      expect(due('0 3 * * *', utc, '2026-05-01T03:07:31.400Z')).toBe('2026-05-01T03:00:00')
      expect(due('*/10 * * * * *', utc, '2026-05-01T03:07:39.999Z')).toBe('2026-05-01T03:07:30')
      expect(due('0 3 * * *', { timeZone: 'Asia/Kolkata' }, '2026-05-01T21:30:05Z')).toBe(
        '2026-05-01T21:30:00',
      )
      expect(due('0 3 * * *', { utcOffset: 120 }, '2026-05-01T01:00:05Z')).toBe(
        '2026-05-01T01:00:00',
      )
      expect(due('30 3 * * *', { timeZone: 'Europe/Berlin' }, '2026-03-29T01:30:09Z')).toBe(
        '2026-03-29T01:30:00',
      )
      expect(due(new Date('2026-05-01T03:00:00Z'), {}, '2026-05-01T03:00:09Z')).toBe(
        '2026-05-01T03:00:00',
      )
      expect(due('0 3 1 1 *', utc, '2026-05-01T03:00:00Z')).toBeUndefined()
    })

    it('works without the optional packages, and explains configuration mistakes', async () => {
      const bare = await createProject(installed, ['@nestjs/common', '@nestjs/core'])
      const program = await startProgram(join(bare, 'nest-bare.mjs'), { cwd: bare })
      expect(await program.call('joinAndLeave')).toEqual(['healthy', 'leaving'])
      await expect(program.call('adapter')).rejects.toThrow(
        'HearsayIoAdapter needs @nestjs/platform-socket.io',
      )
      await expect(program.call('withoutSchedule')).rejects.toThrow(
        'Reports.send has @OncePerCluster, but neither @Cron nor @Interval.',
      )
    })
  },
)
