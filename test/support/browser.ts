import { mkdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import type { AxeResults } from 'axe-core'
import { join, resolve } from 'node:path'
import { type Browser, chromium, type Page } from 'playwright-core'
import { inCampaign } from './breadth.ts'

/** The directory of the screenshots. */
const artefacts = resolve(__dirname, '../..', 'test-artefacts')

/** The path of Chromium, set by `npm run test:full`. Undefined if there is none. */
export const browserPath = process.env['QUORATE_CHROMIUM']

/** Starts headless Chromium with background network requests disabled. */
export const launchBrowser = (): Promise<Browser> =>
  chromium.launch({
    executablePath: browserPath ?? '',
    args: [
      '--no-sandbox',
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  })

/**
 * Opens a page. Chromium drops its requests when the machine's network interfaces change, as when another test starts a
 * hosts lab, so such a page is loaded again. Source: Chromium, NETWORK_CHANGED in net/base/net_error_list.h.
 */
export async function openPage(browser: Browser, height: number): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: 1400, height } })
  const loading = new Set<Page>()
  page.context().on('requestfailed', (request) => {
    const hit = request.frame().page()
    if (request.failure()?.errorText !== 'net::ERR_NETWORK_CHANGED' || loading.has(hit)) return
    loading.add(hit)
    void hit
      .reload({ waitUntil: 'commit' })
      .catch(() => undefined)
      .finally(() => loading.delete(hit))
  })
  return page
}

/** Takes a screenshot in the campaign and for `npm run docs:pictures`. */
export const shot = async (page: Page, name: string): Promise<void> => {
  if (inCampaign) await saveScreenshot(page, name)
}

async function saveScreenshot(page: Page, name: string): Promise<void> {
  mkdirSync(artefacts, { recursive: true })
  await page.screenshot({ path: join(artefacts, name) })
}

/** Joins screenshots into one picture for the manual. */
export async function sideBySide(browser: Browser, parts: readonly string[], name: string): Promise<void> {
  if (!inCampaign) return
  const page = await browser.newPage({ viewport: { width: 1630, height: 840 } })
  const images = parts.map(
    (part) =>
      `<img height=800 style="border-radius:10px" src="data:image/png;base64,${readFileSync(join(artefacts, part), 'base64')}">`,
  )
  await page.setContent(
    `<body style="margin:20px;display:flex;gap:20px;background:#c9d1e3">${images.join('')}`,
  )
  await shot(page, name)
  await page.close()
}

/** Calls `work` with a new page. If it throws, the error contains the text of the page and its failed requests. */
export async function inPage<Result>(work: (page: Page) => Promise<Result>): Promise<Result> {
  const browser = await launchBrowser()
  try {
    const page = await openPage(browser, 1200)
    const problems: string[] = []
    page.on('pageerror', (error) => problems.push(String(error)))
    page.on('requestfailed', (request) => problems.push(`${request.failure()?.errorText} ${request.url()}`))
    page.on('response', (response) => {
      if (response.status() >= 400) problems.push(`${response.status()} ${response.url()}`)
    })
    try {
      return await work(page)
    } catch (error) {
      const text = await page.locator('body').innerText({ timeout: 5000 }).catch(String)
      await saveScreenshot(page, 'failed.png').catch(() => undefined)
      throw new Error(
        `On ${page.url()}, which shows: ${text.slice(0, 2000)}\n${problems.slice(-20).join('\n')}`,
        { cause: error },
      )
    }
  } finally {
    await browser.close()
  }
}

/** Returns the accessibility problems that axe finds, such as a low contrast. */
export async function accessibilityProblems(page: Page): Promise<readonly string[]> {
  await page.evaluate(readFileSync(createRequire(__filename).resolve('axe-core/axe.min.js'), 'utf8'))
  const { violations } = await page.evaluate<AxeResults>(`axe.run({ resultTypes: ['violations'] })`)
  return violations.flatMap(({ id, help, nodes }) => nodes.map(({ html }) => `${id}: ${help}: ${html}`))
}
