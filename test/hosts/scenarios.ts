import { once } from './once.ts'
import { platforms } from './platforms.ts'
import type { Scenario } from './world.ts'

export const scenarios: Readonly<Record<string, Scenario>> = { ...once, ...platforms }
