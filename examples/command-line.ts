// Shared by all examples: --help, and a one-line error instead of a stack trace for bad input.
import { once } from 'node:events'
import type { AddressInfo, Server } from 'node:net'
import { type ParseArgsConfig, parseArgs } from 'node:util'

type Options = NonNullable<ParseArgsConfig['options']>

/** With `--once`, an example exits after its demonstration instead of running on. */
const common = { help: { type: 'boolean', short: 'h' }, once: { type: 'boolean' } } as const

type Given<Own extends Options> = ReturnType<
  typeof parseArgs<{ options: Own & typeof common }>
>['values']

/** Parses the arguments. Exits after `--help`, or if an argument is unknown. */
export function readArguments<const Own extends Options>(usage: string, own: Own): Given<Own> {
  try {
    const { values } = parseArgs({ options: { ...own, ...common } })
    if (!('help' in values)) return values
    console.log(usage)
    return process.exit(0)
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${usage}`)
    return process.exit(2)
  }
}

export function quit(error: Error): never {
  console.error(error.message)
  process.exit(1)
}

/** Listens on loopback, and resolves with the port. @param setting the option for the port */
export async function listen(server: Server, port: string, setting: string): Promise<number> {
  try {
    await once(server.listen({ host: '127.0.0.1', port: Number(port) }), 'listening')
    return (server.address() as AddressInfo).port
  } catch (error) {
    const isTaken = (error as NodeJS.ErrnoException).code === 'EADDRINUSE'
    const problem = isTaken ? 'is taken' : 'cannot be used'
    return quit(new Error(`Port ${port} ${problem}. Choose another with ${setting}.`))
  }
}
