import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { printProblems } from '../../dsl/yaml/print.ts'
import type { RunbookFound } from '../../worker/runbooks/runbooks.ts'
import { type Command, UsageError, exitCodes } from '../command.ts'
import { loadLocalRunbooks } from '../files/runbook-files.ts'
import { packageRoot } from '../../lab/layout.ts'
import { suggest } from '../../dsl/util/near.ts'

/** Marks generated pages. Only pages that contain this text are overwritten. */
const madeBy = '`quorate docs`'

export const docs: Command = {
  name: 'docs',
  usage: '[PAGE] | [DIRECTORY ...] [--out DIR]',
  summary: 'print a manual page, or generate a reference for all actions and runbooks',
  details: `PAGE is a manual page, such as recover (default: the index), or the name of a built-in runbook. With a DIRECTORY or --out, the command generates the reference.
For a directory with the name of a page, write ./NAME or add --out.
The pages are Markdown with Mermaid diagrams. They cover the built-in runbooks, those in QUORATE_RUNBOOKS and those in
the given directories. Only previously generated pages are overwritten.`,
  flags: {
    out: { short: 'o', value: 'DIR', help: 'write the pages here (default runbook-docs)' },
  },
  positionals: { min: 0, max: Infinity },
  async run({ positionals, flags, terminal, environment, print }) {
    const file = flags.text('out') === undefined ? await pageMeant(positionals) : undefined
    if (file !== undefined) {
      const text = readFileSync(file, 'utf8').trimEnd()
      return print({ file, text }, text)
    }
    const { catalogue } = await import('../../activities/catalogue.ts')
    const { referencePages } = await import('../../views/pages/reference.ts')
    for (const directory of positionals)
      if (!existsSync(directory))
        throw new UsageError(`Directory ${directory} not found. Nothing was written.`)
    const found = await loadLocalRunbooks(environment, positionals)
    const out = flags.text('out') ?? 'runbook-docs'
    const pages = referencePages({
      actions: [...catalogue.values()],
      runbooks: firstOfEachName(found).flatMap(({ compiled, file, text }) =>
        compiled.ok ? [{ program: compiled.value, text, file, link: linkTo(file, out) }] : [],
      ),
      madeBy,
      about: `Generated from the runbook files by ${madeBy}.`,
    })
    const written = Object.keys(pages).map((name) => join(out, name))
    refuseForeign(written)
    for (const [name, text] of Object.entries(pages)) {
      const path = join(out, name)
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, text)
    }
    const problems = problemsOf(found)
    for (const problem of problems) terminal.err(problem)
    if (flags.on('json')) terminal.out(JSON.stringify({ written, problems }, null, 2))
    else terminal.out(`${written.length} pages written. Start with ${join(out, 'runbooks', 'README.md')}.`)
    return problems.length === 0 ? exitCodes.done : exitCodes.failed
  },
}

/**
 * Returns the file of the page that the arguments name, or undefined if they name directories. A directory with the name
 * of a page, such as `actions`, must not turn a request to read into one that writes. Throws `UsageError`.
 */
async function pageMeant([name = 'index', another]: readonly string[]): Promise<string | undefined> {
  if (another !== undefined) return undefined
  const isPath = name.includes('/') && !name.endsWith('.md') && existsSync(name)
  const file = isPath ? undefined : manualPages().get(basename(name, '.md'))
  if (file !== undefined) return file
  const { filesIn } = await import('../files/files-in.ts')
  if (isPath || (existsSync(name) && filesIn(name, /\.ya?ml$/i)?.length !== 0)) return undefined
  throw new UsageError(
    `No manual page or directory with runbooks is named ${name}. ${suggest(name, [...manualPages().keys()]) ?? ''}`.trim(),
  )
}

/** Maps manual page names to their files. */
export function manualPages(): ReadonlyMap<string, string> {
  const directory = join(packageRoot(), 'docs')
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.md'),
  )
  const named = [...files.map((name) => [basename(name, '.md'), name] as const), ...Object.entries(aliases)]
  return new Map(named.map(([name, path]) => [name, join(directory, path)]))
}

/** Alternative page names: `index`, the pages outside the manual, and the names that pages had in earlier versions. */
const aliases = {
  index: 'README.md',
  operate: 'README.md',
  guide: 'tutorials/lab.md',
  record: 'how-to/audit.md',
  SECURITY: '../SECURITY.md',
  changelog: '../CHANGELOG.md',
}

const linkTo = (file: string, out: string): string => relative(resolve(out, 'runbooks'), resolve(file))

/** Throws `UsageError` if a page exists that this command did not write. */
function refuseForeign(paths: readonly string[]): void {
  const foreign = paths.find(
    (path) => existsSync(path) && !readFileSync(path, 'utf8').includes(`by ${madeBy}`),
  )
  if (foreign === undefined) return
  throw new UsageError(
    `${foreign} was not generated by quorate docs and will not be overwritten. Choose another directory with --out. Nothing was written.`,
  )
}

const firstOfEachName = (found: readonly RunbookFound[]): readonly RunbookFound[] =>
  found.filter(({ name }, index) => found.findIndex((other) => other.name === name) === index)

function problemsOf(found: readonly RunbookFound[]): readonly string[] {
  const texts = new Map(found.map(({ file, text }) => [file, text]))
  const written = firstOfEachName(found)
  return found.flatMap((one) => {
    if (!one.compiled.ok) return [printProblems(one.compiled.problems, texts)]
    const first = written.find(({ name }) => name === one.name)
    return first === one || first === undefined
      ? []
      : [`Two runbooks are named "${one.name}": ${first.file} and ${one.file}. Only the first gets a page.`]
  })
}
