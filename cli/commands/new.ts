import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { z } from 'zod'
import { alignedLines } from '../../dsl/util/text.ts'
import { type Command, UsageError } from '../command.ts'
import { listed } from '../../dsl/util/near.ts'
import { newActionFiles } from '../files/new-action.ts'
import { createFile, makeDirectory } from '../../disk/durable.ts'
import { cliPlugins } from '../plugins.ts'
import { defaultKind } from '../../dsl/systems.ts'
import { own } from '../../dsl/util/json.ts'

export const newCommand: Command = {
  name: 'new',
  usage: '[action|kind] NAME [--title TEXT] [--out DIR]',
  summary: 'generate a starter runbook, action or kind, with a test',
  details: `Writes NAME.yaml and NAME.test.yaml. With "action", writes an action, a runbook that uses it, and a test.
With "kind", writes a cluster kind, its actions for the systemd unit NAME, a finding with its remedy, a rolling restart,
tests and an alert rule.
Existing files are never overwritten.`,
  flags: {
    title: { value: 'TEXT', help: 'a one-line title for the runbook' },
    out: { short: 'o', value: 'DIR', help: 'write the files here (default: current directory)' },
  },
  positionals: { min: 1, max: 2 },
  async run({ positionals, flags, print }) {
    const [first = '', second] = positionals
    if (second !== undefined && first !== 'action' && first !== 'kind')
      throw new UsageError(`Unexpected argument "${second}".`)
    const directory = flags.text('out') ?? '.'
    const files =
      second === undefined
        ? await runbookFiles(first, flags.text('title'))
        : await (first === 'kind' ? kindFiles : actionFiles)(second)
    const written = files.map(({ name }) => join(directory, name))
    const existing = written.find((path) => existsSync(path))
    if (existing !== undefined)
      throw new UsageError(
        `${existing} already exists. Choose another name, or another directory with --out. Nothing was written.`,
      )
    const { schemasFor, withSchema } = await import('../files/editor-schemas.ts')
    makeDirectory(directory)
    for (const file of files)
      createFile(join(directory, file.name), withSchema(file, directory, schemasFor(directory)))
    const next = nextLines(written, directory, second !== undefined)
    print({ written }, [`Created ${listed(written)}. Next steps:`, ...next].join('\n'))
  },
}

export async function runbookFiles(name: string, title = 'Restart one follower') {
  const { runbookSchema } = await import('../../dsl/compile/runbook-schema.ts')
  refuseName('a runbook', name, runbookSchema.shape.name)
  return own(cliPlugins, defaultKind)?.starter?.(name, title) ?? []
}

async function actionFiles(name: string) {
  const { ownActionSchema } = await import('../../dsl/compile/own-action.ts')
  refuseName('an action', name, ownActionSchema.shape.name)
  return newActionFiles(name)
}

async function kindFiles(name: string) {
  const { ownKindSchema } = await import('../../dsl/compile/own-kind.ts')
  const { loadActionSpecs } = await import('../action-specs.ts')
  const { actionSubject, newKindFiles } = await import('../files/new-kind.ts')
  refuseName('a kind', name, ownKindSchema.shape.name)
  const builtIn = [...(await loadActionSpecs({ QUORATE_ACTIONS: '' })).keys()]
  if (builtIn.some((action) => action.startsWith(`${actionSubject(name)}.`)))
    throw new UsageError(
      `The prefix "${actionSubject(name)}" is used by built-in actions. Choose another name for the kind.`,
    )
  return newKindFiles(name)
}

function refuseName(what: string, name: string, schema: z.ZodType): void {
  const { error } = schema.safeParse(name)
  if (error)
    throw new UsageError(
      `"${name}" is not a valid name for ${what}. ${error.issues[0]?.message ?? ''}`.trim(),
    )
}

function nextLines(written: readonly string[], directory: string, hasActions: boolean): readonly string[] {
  const test = written.find((file) => file.endsWith('.test.yaml')) ?? ''
  const own = hasActions ? `QUORATE_ACTIONS=${directory} ` : ''
  const rows = [
    [`${own}quorate test ${test}`, 'runs its tests, without a cluster'],
    [`quorate lint ${written[0] ?? ''}`, 'checks it'],
    [`${own}quorate actions`, 'lists the actions its steps can use'],
    [`${own}QUORATE_RUNBOOKS=${directory} quorate up`, 'starts a lab whose worker can run it'],
  ] as const
  return alignedLines(rows).map((line) => `  ${line}`)
}
