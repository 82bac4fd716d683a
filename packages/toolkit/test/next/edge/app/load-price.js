import { readFile } from 'node:fs/promises'
import { unstable_cache } from 'next/cache'

const load = async () => `the price is ${await readFile(process.env.PRICE_FILE, 'utf8')}.`

export const loadPrice = unstable_cache(load, ['price'], { tags: ['price'] })
