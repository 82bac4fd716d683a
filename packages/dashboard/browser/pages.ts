import { join } from 'node:path'
import axe from 'axe-core'
import {
  type Browser,
  type BrowserContext,
  type BrowserContextOptions,
  chromium as launcher,
  type Page,
} from 'playwright-core'
import { expect } from 'vitest'
import { findChromium, howToGetChromium } from './chromium.mjs'

/** A browser, and pages in it that must not complain. */
export class Pages {
  private browser: Browser | undefined
  private contexts: BrowserContext[] = []
  private readonly complaints: string[] = []

  /** A page of a browser that knows nothing from before; at the members, if neither a file nor a view is given. */
  async open(url: string, options: BrowserContextOptions = {}, otherAgent?: string): Promise<Page> {
    const chromium = findChromium()
    if (chromium === undefined) throw new Error(howToGetChromium)
    this.browser ??= await launcher.launch({
      executablePath: chromium,
      // Without a graphics card, Chromium would emulate one, which costs more than plain drawing.
      args: ['--no-sandbox', '--disable-dev-shm-usage', '--disable-gpu'],
    })
    const { origin, pathname, hash } = new URL(url)
    const viewport = { width: 1280, height: 760 }
    const context = await this.browser.newContext({ viewport, locale: 'en', ...options })
    this.contexts.push(context)
    const page = await context.newPage()
    page.setDefaultTimeout(20_000)
    page.on('pageerror', (error) => this.complaints.push(String(error.stack)))
    page.on('request', (request) => {
      const isOurs = [origin, otherAgent ?? origin, 'blob:'].some((each) =>
        request.url().startsWith(each),
      )
      if (!isOurs) this.complaints.push(`asked ${request.url()}`)
    })
    await page.goto(pathname === '/' && hash === '' ? `${url}/#/members` : url)
    return page
  }

  /** Closes what a test opened; fails it for an error in a page, or a request to elsewhere. */
  async closeAll(): Promise<void> {
    await Promise.all(this.contexts.map((context) => context.close()))
    this.contexts = []
    expect(this.complaints.splice(0)).toEqual([])
  }

  async stop(): Promise<void> {
    await this.browser?.close()
  }
}

/** Leads to a view as a link would, and waits until it has its data. */
export async function visit(page: Page, view: string): Promise<void> {
  await page.evaluate((to) => {
    location.hash = `#/${to}`
  }, view)
  const [name = ''] = view.split('/')
  await page.locator(`[aria-current][href="#/${name}"]`).waitFor({ state: 'attached' })
  await expect.poll(() => page.locator('main .spinner').count()).toBe(0)
}

export function row(page: Page, name: string) {
  return page.locator('tbody tr', { has: page.getByText(name, { exact: true }) })
}

/** What axe finds wrong with the page as it is, in short. */
export async function violations(page: Page): Promise<string[]> {
  await page.evaluate(axe.source)
  const found = await page.evaluate(async () => {
    const inPage = globalThis as unknown as { axe: typeof axe }
    // Otherwise axe would also describe every element that passes.
    const { violations } = await inPage.axe.run({ resultTypes: ['violations'] })
    return violations.map(({ id, nodes }) => ({
      id,
      nodes: nodes.map(({ html, failureSummary }) => `${html} ${failureSummary}`),
    }))
  })
  return found.map(({ id, nodes }) => `${id}: ${nodes.slice(0, 3).join('\n')}`)
}

/** Ticks the box that confirms a destructive step, and submits its form. */
export async function confirmStep(page: Page): Promise<void> {
  const box = page.locator('[name=sure]').last()
  await box.check()
  await page
    .locator('form', { has: page.locator('[name=sure]') })
    .last()
    .locator('[type=submit]')
    .click()
}

export const phone = { width: 390, height: 844 }

/** Saves pictures of the page, as it is and on a phone, if HEARSAY_VIEWS names a folder. */
export async function picture(page: Page, name: string): Promise<void> {
  const folder = process.env['HEARSAY_VIEWS']
  const before = page.viewportSize()
  if (folder === undefined || before === null) return
  await page.screenshot({ path: join(folder, `${name}.png`) })
  await page.setViewportSize(phone)
  await page.screenshot({ path: join(folder, `${name}-phone.png`) })
  await page.setViewportSize(before)
}

/** Writes a picture for the documentation, where that is asked for, once the page has this text. */
export async function screenshot(page: Page, name: string, text: RegExp): Promise<void> {
  const folder = process.env['HEARSAY_SCREENSHOTS']
  if (folder === undefined) return
  await page.getByText(text).first().waitFor()
  const path = join(import.meta.dirname, `../../../${folder}/dashboard-${name}.png`)
  await page.screenshot({ path, animations: 'disabled' })
}
