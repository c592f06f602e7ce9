// Makes the pictures of the manual: `npm run docs:pictures`. The browser tests take them, so they show what the product shows.
import { execFileSync } from 'node:child_process'
import { copyFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { makeReady } from '../cli/setup.mjs'
import { jest, root } from '../test/jest.mjs'
import { findBrowser } from '../test/provide.mjs'

/** Each picture in docs/images, and the screenshot in test-artefacts that becomes it. */
const pictures = {
  'console-question.png': 'console-readme.png',
  'record-runs.png': 'record-list-light-1280.png',
  'record-summary.png': 'record-run-light-1280.png',
  'record-timeline.png': 'record-timeline-light-1280.png',
  'temporal-ui-catalogue.png': 'ui-catalogue.png',
  'temporal-ui-waits.png': 'ui-waits.png',
}
const suites = [
  'test/process/console.full.test.ts',
  'test/process/ui.full.test.ts',
  'test/audit-pages.full.test.ts',
]
const tests = 'a lost quorum is recovered|a member is moved|a cluster is recovered|light scheme and 1280'

const say = (line) => process.stderr.write(`${line}\n`)
const screenshot = (name) => join(root, 'test-artefacts', name)

await makeReady(root, say)
const browser = await findBrowser(say)
if (browser === undefined) process.exit(1)
for (const name of Object.values(pictures)) rmSync(screenshot(name), { force: true })
const { failed } = await jest('pictures', ['--runInBand', `--testNamePattern=${tests}`, ...suites], {
  // Without the campaign's breadth, the pages are not drawn light and wide.
  environment: { QUORATE_CHROMIUM: browser, QUORATE_CAMPAIGN: '1' },
  say: () => undefined,
})
if (failed > 0) {
  say('A test failed, so docs/images is unchanged.')
  process.exit(1)
}
for (const [picture, name] of Object.entries(pictures))
  copyFileSync(screenshot(name), join(root, 'docs/images', picture))
// With 256 colours, the pictures keep the package within its size limit.
execFileSync('pngquant', ['--force', '--nofs', '--ext=.png', ...Object.keys(pictures)], {
  cwd: join(root, 'docs/images'),
})
console.log(`Written: ${Object.keys(pictures).join(', ')}. Look at each before you commit it.`)
