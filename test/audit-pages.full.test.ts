import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals'
import type { Browser, BrowserContext, Page } from 'playwright-core'
import type { Archive } from '../audit/record/archive.ts'
import type { AuditEvent } from '../audit/record/event.ts'
import { reportBuilder } from '../audit/report/build.ts'
import { hostileRun, mark } from './support/samples/hostile-record.ts'
import { htmlReport } from '../audit/report/html.ts'
import { beganOf, ended, replacedMember, sampleBlobs, storyOf } from './support/samples/record.ts'
import { seal } from '../audit/verify/seal.ts'
import { openSealKey } from '../audit/verify/seal-key.ts'
import { type Served, serveSite } from '../audit/site/serve.ts'
import { openSqliteStore } from '../audit/record/sqlite.ts'
import { browserPath, launchBrowser, shot, accessibilityProblems } from './support/browser.ts'
import { sampled } from './support/breadth.ts'

/** Tests the audit log pages in Chromium: keyboard navigation, both colour schemes, printing and hostile output. */
const withBrowser = browserPath === undefined ? describe.skip : describe

/** A page with its console messages and request URLs. */
interface Watched {
  readonly page: Page
  readonly messages: string[]
  readonly requests: string[]
}

withBrowser('the record in a browser', () => {
  let directory: string
  let browser: Browser
  let store: Archive
  let site: Served
  let context: BrowserContext
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'quorate-pages-'))
    store = openSqliteStore(join(directory, 'audit.db'))
    for (const blob of sampleBlobs) await store.putBlob(Buffer.from(blob))
    const key = openSealKey(join(directory, 'seal.pem'))
    for (const [at, run] of ['run-a', 'run-b'].entries()) {
      await store.append(replacedMember(run, Date.UTC(2026, 2, 3 + at, 3, 12, 5)))
      await seal(store, run, key)
    }
    for (let number = 0; number < 12; number += 1) await store.append(defragmented(number))
    site = await serveSite({ store, port: 0, verify: { trusted: [key.publicKey] } })
    browser = await launchBrowser()
  })
  afterAll(async () => {
    await browser?.close()
    await site?.close()
    await store?.close()
    rmSync(directory, { recursive: true, force: true })
  })
  afterEach(() => context?.close())

  async function open(options: Parameters<Browser['newContext']>[0] = {}): Promise<Watched> {
    context = await browser.newContext({ viewport: { width: 1280, height: 900 }, ...options })
    const page = await context.newPage()
    const messages: string[] = []
    const requests: string[] = []
    page.on('console', (message) => messages.push(message.text()))
    page.on('pageerror', (error) => messages.push(error.message))
    page.on('dialog', (dialog) => {
      messages.push(`dialog: ${dialog.message()}`)
      void dialog.dismiss()
    })
    page.on('request', (request) => requests.push(request.url()))
    return { page, messages, requests }
  }

  test('the keyboard is enough to search runs, compare two of them, and read one', async () => {
    const { page, messages, requests } = await open()
    await page.goto(site.url)
    await page.keyboard.press('Tab')
    expect(await focused(page)).toBe('Skip to content')
    await tabTo(page, 'Text')
    await page.keyboard.type('burnt')
    await page.keyboard.press('Enter')
    await page.waitForURL(/text=burnt/)
    expect(await page.getByRole('status').innerText()).toBe('0 matching runs')
    await tabTo(page, 'Show all')
    await page.keyboard.press('Enter')
    await page.waitForURL(`${site.url}runs`)
    await tabTo(page, 'Compare Replace a member that is gone')
    await page.keyboard.press('Space')
    await page.keyboard.press('Tab')
    expect(await focused(page)).toBe('Replace a member that is gone')
    await page.keyboard.press('Tab')
    await page.keyboard.press('Space')
    await tabTo(page, 'Compare two selected runs')
    await page.keyboard.press('Enter')
    await page.waitForURL(/compare/)
    expect(await page.getByRole('heading', { level: 1 }).innerText()).toBe('Comparison of two runs')
    await tabTo(page, 'Replace a member that is gone')
    await page.keyboard.press('Enter')
    await page.waitForURL(/runs\/run-b/)
    await tabTo(page, /swap\/start/)
    await page.keyboard.press('Enter')
    expect(await page.getByText('could not bind').last().isVisible()).toBe(true)
    await tabTo(page, 'Durations', 'Shift+Tab')
    await page.keyboard.press('Enter')
    await page.waitForURL(/durations/)
    expect(messages).toEqual([])
    expect(requests.filter((url) => !url.startsWith(site.url))).toEqual([])
  })

  const looks = [
    { scheme: 'dark', width: 1280 },
    { scheme: 'light', width: 400 },
    { scheme: 'light', width: 1280 },
    { scheme: 'dark', width: 400 },
  ] as const
  const pages = {
    list: '/',
    run: '/runs/run-b',
    events: '/runs/run-b/events',
    compare: '/compare?a=run-a&b=run-9',
    durations: '/durations?runbook=etcd-defrag',
    runbooks: '/durations',
    choose: '/compare',
    nothing: '/none',
  }
  test.each(sampled(looks))(
    'every page is accessible and fits, in the $scheme scheme and $width pixels wide',
    async ({ scheme, width }) => {
      const { page, messages, requests } = await open({
        colorScheme: scheme,
        viewport: { width, height: 900 },
      })
      for (const [name, path] of Object.entries(pages)) {
        await page.goto(new URL(path, site.url).href)
        await page.evaluate(fold(true))
        expect([name, await page.evaluate<number>('document.documentElement.scrollWidth')]).toEqual([
          name,
          width,
        ])
        expect([name, await page.locator('h1').count()]).toEqual([name, 1])
        if (width > 1000 || name === 'list' || name === 'run')
          expect([name, await accessibilityProblems(page)]).toEqual([name, []])
        await page.evaluate(fold(false))
        await shot(page, `record-${name}-${scheme}-${width}.png`)
        if (name !== 'run') continue
        await page.evaluate(`document.getElementById('timeline').scrollIntoView()`)
        await shot(page, `record-timeline-${scheme}-${width}.png`)
      }
      expect(messages.filter((line) => !line.includes('404'))).toEqual([])
      expect(requests.filter((url) => !url.startsWith(site.url))).toEqual([])
    },
  )

  test('a printed page shows all details and no navigation', async () => {
    const { page } = await open()
    await page.goto(new URL('/runs/run-b', site.url).href)
    await page.emulateMedia({ media: 'print' })
    expect(await page.getByText('Job for etcd.service failed').isVisible()).toBe(true)
    expect(await page.getByRole('navigation').first().isVisible()).toBe(false)
  })

  describe('hostile output', () => {
    let file: string
    beforeEach(() => {
      const builder = reportBuilder()
      for (const event of hostileRun()) builder.add(event)
      const report = builder.report()
      if (report === undefined) throw new Error('no event')
      file = join(directory, 'hostile.html')
      writeFileSync(file, htmlReport(report, 0))
    })

    test('stays text in the report', async () => {
      const watched = await open()
      await watched.page.goto(`file://${file}`)
      await expectInert(watched, [`file://${file}`])
      expect(await watched.page.innerText('body')).toContain('<script>')
    })

    test('stays text on every page of the site', async () => {
      const run = 'hostile'
      await store.append(hostileRun().map((event) => withBlobs({ ...event, run })))
      const watched = await open()
      const sought = encodeURIComponent('"><img src=x onerror=hacked=1><script>hacked=1</script>')
      const paths = ['/', `/runs/${run}`, `/runs/${run}/events`, `/compare?a=${run}&b=run-a`, '/durations']
      const urls = [...paths, `/?text=${sought}&cluster=${sought}`, `/runs/${sought}`, `/compare?a=${sought}`]
      for (const path of urls) {
        await watched.page.goto(new URL(path, site.url).href)
        await expectInert(
          watched,
          urls.map((one) => new URL(one, site.url).href),
        )
      }
      expect(await watched.page.locator('main').innerText()).not.toContain(mark)
    })
  })

  /**
   * Checks that no injected script ran, that the page made only the requests in `ours`, and that it contains only
   * elements and attributes that Quorate generates.
   */
  async function expectInert({ page, messages, requests }: Watched, ours: readonly string[]): Promise<void> {
    const { elements, attributes, links, ...found } = await page.evaluate<Found>(findContents)
    expect(elements.filter((name) => !ourElements.includes(name))).toEqual([])
    expect(attributes.filter((name) => !ourAttributes.includes(name))).toEqual([])
    expect(links.filter((link) => !/^(#|\/(?!\/)|http:\/\/localhost:8233\/)/.test(link))).toEqual([])
    expect(found).toEqual({ hacked: false, headings: 1, shown: 'block' })
    expect(messages.filter((line) => !line.includes('404'))).toEqual([])
    expect(requests.filter((url) => !ours.includes(url))).toEqual([])
  }
})

const words = (text: string): readonly string[] => text.trim().split(/\s+/)

const ourElements = words(`
  html head meta title style body main header nav section h1 h2 h3 p a ul li dl dt dd code pre span strong div
  details summary table caption thead tbody tr th td form label input select option button
  svg defs pattern rect line circle text`)

const ourAttributes = words(`
  lang charset http-equiv content name class id href rel download action for type value autocomplete selected required
  open scope role tabindex data-of aria-label aria-labelledby aria-hidden aria-current width height x y x1 x2 y1 y2 cx cy r dx fill
  patternUnits patternTransform text-anchor`)

interface Found {
  readonly hacked: boolean
  readonly elements: readonly string[]
  readonly attributes: readonly string[]
  readonly links: readonly string[]
  readonly headings: number
  readonly shown: string
}

// This script is a string because the tests are compiled without DOM types.
const findContents = `(() => {
  const all = [...document.querySelectorAll('*')]
  const names = (lists) => [...new Set(lists.flat())]
  const links = [...document.querySelectorAll('[href],[action]')]
  return {
    hacked: 'hacked' in globalThis,
    elements: names(all.map((one) => one.localName)),
    attributes: names(all.map((one) => one.getAttributeNames())),
    links: links.map((one) => one.getAttribute('href') ?? one.getAttribute('action')),
    headings: document.querySelectorAll('h1').length,
    shown: getComputedStyle(document.body).display,
  }
})()`

const fold = (open: boolean): string =>
  `document.querySelectorAll('details').forEach((one) => { one.open = ${String(open)} })`

/** Returns the accessible name of the focused element. */
const focused = async (page: Page): Promise<string> => {
  const name = await page.evaluate<string>(`(() => {
    const one = document.activeElement
    const label = one.id === '' ? null : document.querySelector('label[for="' + one.id + '"]')
    return one.getAttribute('aria-label') ?? label?.textContent ?? one.textContent
  })()`)
  return name.replace(/\s+/g, ' ').trim()
}

/** Presses Tab or Shift+Tab until the element with the given name has focus. */
async function tabTo(page: Page, name: string | RegExp, key: 'Tab' | 'Shift+Tab' = 'Tab'): Promise<void> {
  for (let presses = 0; presses < 250; presses += 1) {
    await page.keyboard.press(key)
    const now = await focused(page)
    if (typeof name === 'string' ? now.startsWith(name) : name.test(now)) return
  }
  throw new Error(`No element ${String(name)} got the focus.`)
}

function defragmented(number: number): readonly AuditEvent[] {
  const beganMs = Date.UTC(2026, 1, 1) + number * 9_000_000
  const story = storyOf(`run-${number}`, `etcd-defrag-${number}`, beganMs)
  story.tell('run.began', {}, beganOf('etcd-defrag', 'Defragment every member', 'demo', 'grace'))
  story.pass(20_000 + ((number * 7919) % 60_000))
  const failed = number % 11 === 0
  ended(story, beganMs, failed ? 'failed' : 'done', failed ? 'etcd-2 did not answer in time.' : '')
  return story.events
}

/** Replaces every blob digest in an event with one that is in the store, which rejects events with unknown blobs. */
function withBlobs(event: AuditEvent): AuditEvent {
  const [began] = replacedMember()
  const program = began?.name === 'run.began' ? began.data.program : ''
  const blob = (key: string, value: unknown): unknown =>
    key === 'program' || key === 'blob' ? program : value
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the shape is unchanged
  return JSON.parse(JSON.stringify(event), blob) as AuditEvent
}
