import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { printProblems } from '../../dsl/yaml/print.ts'
import type { RunbookFound } from '../../worker/runbooks/runbooks.ts'
import { type Command, UsageError } from '../command.ts'
import { exitCodes } from '../exit-codes.ts'
import { loadLocalRunbooks } from '../files/runbook-files.ts'
import { packageRoot } from '../../lab/layout.ts'
import { suggest } from '../../dsl/util/near.ts'

/** Each page contains this text. Only such pages are overwritten. */
const madeBy = '`quorate docs`'

export const docs: Command = {
  name: 'docs',
  usage: 'PAGE | [DIRECTORY ...] [--out DIR]',
  summary: 'print a page of the manual, or write a reference of all actions and runbooks',
  details: `PAGE is a page of the manual such as console, or a runbook of the library. Without it, the command writes the reference.
The pages are Markdown with Mermaid diagrams. They cover the runbooks of Quorate, those in QUORATE_RUNBOOKS and those in
the given directories. The command overwrites only its own pages.`,
  flags: {
    out: { type: 'string', short: 'o', value: 'DIR', help: 'write the pages here (default runbook-docs)' },
  },
  positionals: { min: 0, max: Infinity },
  async run({ positionals, flags, terminal, environment }) {
    const [page = '', another] = positionals
    const { filesIn } = await import('../files/files-in.ts')
    const hasRunbooks = existsSync(page) && filesIn(page, /\.ya?ml$/i)?.length !== 0
    const file =
      another === undefined && !hasRunbooks ? manualPages().get(page.replace(/\.md$/, '')) : undefined
    if (file !== undefined) {
      const text = readFileSync(file, 'utf8').trimEnd()
      terminal.out(flags.on('json') ? JSON.stringify({ file, text }) : text)
      return exitCodes.done
    }
    const { catalogue } = await import('../../activities/catalogue.ts')
    const { referencePages } = await import('../../views/pages/reference.ts')
    for (const directory of positionals)
      if (!existsSync(directory))
        throw new UsageError(
          `There is no directory ${directory}, and no such page. ${suggest(directory, [...manualPages().keys()]) ?? ''}`.trim(),
        )
    const found = await loadLocalRunbooks(environment, positionals)
    const out = flags.text('out') ?? 'runbook-docs'
    const pages = referencePages({
      actions: [...catalogue.values()],
      runbooks: firstOfEachName(found).flatMap(({ compiled, file, text }) =>
        compiled.ok ? [{ program: compiled.value, text, file, link: linkTo(file, out) }] : [],
      ),
      madeBy,
      about: `Made from the runbooks' files by ${madeBy}.`,
    })
    refuseForeign(out, Object.keys(pages))
    for (const [name, text] of Object.entries(pages)) {
      const path = join(out, name)
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, text)
    }
    const written = Object.keys(pages).map((name) => join(out, name))
    const problems = problemsOf(found)
    for (const problem of problems) terminal.err(problem)
    if (flags.on('json')) terminal.out(JSON.stringify({ written, problems }, null, 2))
    else terminal.out(`${written.length} pages written. Start with ${join(out, 'runbooks', 'README.md')}.`)
    return problems.length === 0 ? exitCodes.done : exitCodes.failed
  },
}

/** The files of the manual by their names. */
function manualPages(): ReadonlyMap<string, string> {
  const directory = join(packageRoot(), 'docs')
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.md'),
  )
  return new Map(files.map((name) => [basename(name, '.md'), join(directory, name)]))
}

const linkTo = (file: string, out: string): string => relative(resolve(out, 'runbooks'), resolve(file))

/** Throws `UsageError` if a page exists that this command did not write. */
function refuseForeign(out: string, names: readonly string[]): void {
  const foreign = names
    .map((name) => join(out, name))
    .find((path) => existsSync(path) && !readFileSync(path, 'utf8').includes(`by ${madeBy}`))
  if (foreign === undefined) return
  throw new UsageError(
    `${foreign} was not written by quorate docs and stays as it is. Choose another directory with --out. Nothing was written.`,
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
      : [
          `Two runbooks have the name "${one.name}": ${first.file} and ${one.file}. Only the first has a page.`,
        ]
  })
}
