// Runs the programs of the manual, as their pages show them, through a deploy.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { basename, join } from 'node:path'
import { expect } from 'vitest'
import { defer, freePort, Process, root, until } from '../../support/index.ts'

export interface Replica {
  readonly child: Process
  readonly port: number
}

/** The first block of code on the page that has this text. */
export function blockOf(page: string, having: string): string {
  const text = readFileSync(join(root, 'docs', page), 'utf8')
  const blocks = Array.from(text.matchAll(/^```\w+\n(.*?)^```$/gms), ([, code]) => code)
  const block = blocks.find((code) => code.includes(having))
  if (block === undefined) throw new Error(`${page} has no program with ${having}`)
  return block
}

/** A project with a name of its own, which imports the packages of `parent` and of the repository. */
export function projectOf(files: Record<string, string>, parent = join(root, '.cache')): string {
  mkdirSync(parent, { recursive: true })
  const folder = mkdtempSync(join(parent, 'page-'))
  defer(() => rmSync(folder, { recursive: true, force: true }))
  const all = { 'package.json': JSON.stringify({ name: basename(folder) }), ...files }
  for (const [name, text] of Object.entries(all)) {
    mkdirSync(join(folder, name, '..'), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  return folder
}

export function isListening(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => {
      socket.destroy()
      resolve(true)
    })
    socket.on('error', () => resolve(false))
  })
}

export async function startReplica(cwd: string, args = ['main.mjs'], env = {}): Promise<Replica> {
  const port = await freePort()
  const child = new Process([process.execPath, ...args], { cwd, env: { ...env, PORT: `${port}` } })
  await until('the replica listens', async () => !child.isRunning || (await isListening(port)))
  expect(child.isRunning, child.output).toBe(true)
  return { child, port }
}

/** Two replicas of a program: one that a deploy stops, and one that stays. */
export async function startPair(program: string, parent?: string) {
  const folder = projectOf({ 'main.mjs': program }, parent)
  const stays = await startReplica(folder)
  const old = await startReplica(folder)
  /** Where a load balancer sends new connections. */
  const balancer = { port: old.port }
  const deploy = async (code = 0): Promise<void> => {
    balancer.port = stays.port
    expect(await old.child.stop()).toBe(code)
    expect(old.child.output).not.toMatch(/did not reach|cuts off|exits before|Error/)
  }
  return { stays, old, balancer, deploy }
}

/** Repeats the step, and returns the function that stops it and reports its failure. */
export function repeat(step: (count: number) => Promise<unknown>): () => Promise<number> {
  let isOver = false
  const loop = async (): Promise<number> => {
    let count = 0
    while (!isOver) await step(count++)
    return count
  }
  const looping = loop()
  looping.catch(() => undefined)
  defer(() => (isOver = true))
  return () => {
    isOver = true
    return looping
  }
}

/** Waits until this many more have come, so that traffic flows before and after a deploy. */
export async function more(list: readonly unknown[], count = 20): Promise<void> {
  const wanted = list.length + count
  await until(`${count} more`, () => list.length >= wanted)
}

/** The program with a shutdown of its own, which calls only `leave()`. */
export function withPlainLeave(program: string): string {
  const own = "process.once('SIGTERM', () => cluster.leave().then(() => process.exit()))"
  expect(program).toContain('cluster.shutDownOnSignal(')
  return program.replace(/^cluster\.shutDownOnSignal\(.*$/m, own)
}
