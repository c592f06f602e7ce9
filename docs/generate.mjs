// Writes the generated pages: `npm run docs`. With --check, it only reports those that are out of date.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import process from 'node:process'
import { fileURLToPath } from 'node:url'
import { format } from 'oxfmt'
import { makeReady } from '../cli/setup.mjs'
import { commandsPage, schemaPage, settingsPage } from './references.mjs'

const here = dirname(fileURLToPath(import.meta.url))
await makeReady(dirname(here))
const { catalogue } = await import('../dist/activities/catalogue.js')
const { commands } = await import('../dist/cli/commands/all.js')
const { commandHelp } = await import('../dist/cli/commands/help.js')
const { eventsReference } = await import('../dist/audit/record/events-page.js')
const { codesMarkdown } = await import('../dist/dsl/yaml/codes.js')
const { printProblems } = await import('../dist/dsl/yaml/print.js')
const { functionsPage } = await import('../dist/views/pages/functions-page.js')
const { referencePages } = await import('../dist/views/pages/reference.js')
const { findRunbooks, ownRunbooks } = await import('../dist/worker/runbooks/runbooks.js')
const {
  actionJsonSchema,
  alertRulesJsonSchema,
  inventoryJsonSchema,
  kindJsonSchema,
  policyJsonSchema,
  runbookJsonSchema,
} = await import('../dist/dsl/schemas/json-schema.js')
const { findingsPage } = await import('../dist/activities/etcd/findings/page.js')
const { testJsonSchema } = await import('../dist/runbook-tests/test-json-schema.js')

const runbooks = await findRunbooks([ownRunbooks()], catalogue)
const texts = new Map(runbooks.map(({ file, text }) => [file, text]))
const valid = runbooks.filter(({ compiled }) => compiled.ok)
const broken = runbooks.flatMap(({ compiled }) => (compiled.ok ? [] : compiled.problems))
if (broken.length > 0) console.error(printProblems(broken, texts))
if (broken.length > 0) process.exitCode = 1

const reference = {
  ...referencePages({
    actions: [...catalogue.values()],
    runbooks: valid.map(({ file, text, compiled }) => {
      const shown = `runbooks/${basename(file)}`
      return { program: compiled.value, text, file: shown, link: `../../../${shown}` }
    }),
    madeBy: '`npm run docs`',
    about: 'The runbook library, generated from the files in `runbooks/` by `npm run docs`.',
  }),
  'errors.md': codesMarkdown(),
  'findings.md': findingsPage(),
  'functions.md': functionsPage(),
  'audit-events.md': eventsReference(),
  'commands.md': commandsPage(commands, commandHelp),
  'inventory.md': schemaPage(
    'Inventory',
    'For examples, see [Manage the inventory](../how-to/manage-inventory.md).',
    inventoryJsonSchema(),
  ),
  'policy.md': schemaPage(
    'Policy',
    'For examples, see [Permissions](../how-to/permissions.md) and [Follow your change process](../how-to/change-process.md).',
    policyJsonSchema(),
  ),
  'settings.md': settingsPage(dirname(here)),
}

const pages = {
  ...Object.fromEntries(Object.entries(reference).map(([name, text]) => [`reference/${name}`, text])),
  'runbook.schema.json': JSON.stringify(
    runbookJsonSchema(
      catalogue,
      valid.map(({ compiled }) => compiled.value),
    ),
  ),
  'runbook-test.schema.json': JSON.stringify(testJsonSchema(catalogue)),
  'action.schema.json': JSON.stringify(actionJsonSchema()),
  'kind.schema.json': JSON.stringify(kindJsonSchema()),
  'inventory.schema.json': JSON.stringify(inventoryJsonSchema()),
  'alerts.schema.json': JSON.stringify(alertRulesJsonSchema()),
  'policy.schema.json': JSON.stringify(policyJsonSchema()),
}

mkdirSync(join(here, 'reference/runbooks'), { recursive: true })
const stale = []
const names = new Set(['README.md', ...runbooks.map(({ name }) => `${name}.md`)])
for (const name of readdirSync(join(here, 'reference/runbooks')).filter((file) => !names.has(file))) {
  stale.push(`reference/runbooks/${name}`)
  if (!process.argv.includes('--check')) rmSync(join(here, 'reference/runbooks', name))
}
const style = JSON.parse(readFileSync(join(here, '../.oxfmtrc.json'), 'utf8'))
for (const [name, text] of Object.entries(pages)) {
  const path = join(here, name)
  const { code: wanted, errors } = await format(path, text, style)
  if (errors.length > 0) throw new Error(`Cannot format docs/${name}: ${errors[0].message}`)
  if (existsSync(path) && readFileSync(path, 'utf8') === wanted) continue
  stale.push(name)
  if (!process.argv.includes('--check')) writeFileSync(path, wanted)
}
if (process.argv.includes('--check')) {
  for (const name of stale) console.error(`docs/${name} is out of date: run \`npm run docs\`.`)
  if (stale.length > 0) process.exitCode = 1
} else console.log(stale.length > 0 ? `Written: ${stale.join(', ')}.` : 'All pages are up to date.')
