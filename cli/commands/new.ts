import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { type Command, UsageError } from '../command.ts'
import { exitCodes } from '../exit-codes.ts'
import type { z } from 'zod'
import { listed } from '../../dsl/util/near.ts'
import { newAction, newActionRunbook, newActionTest } from '../files/new-action.ts'
import { actionSubject, newKindFiles } from '../files/new-kind.ts'
import { newRunbook, newTest } from '../files/new-runbook.ts'

export const newCommand: Command = {
  name: 'new',
  usage: '[action|kind] NAME [--title TEXT] [--out DIR]',
  summary: 'generate a starter runbook, action or kind, with a test',
  details: `Writes NAME.yaml and NAME.test.yaml. With "action", writes an action, a runbook that uses it, and a test.
With "kind", writes a cluster kind, its actions for the systemd unit NAME, a rolling restart runbook and a test.
Existing files are never overwritten.`,
  flags: {
    title: { type: 'string', value: 'TEXT', help: 'a one-line title for the runbook' },
    out: {
      type: 'string',
      short: 'o',
      value: 'DIR',
      help: 'write the files here (default: current directory)',
    },
  },
  positionals: { min: 1, max: 2 },
  async run({ positionals, flags, terminal }) {
    const [first = '', second] = positionals
    if (second !== undefined && first !== 'action' && first !== 'kind')
      throw new UsageError(`Unexpected argument "${second}".`)
    const directory = flags.text('out') ?? '.'
    const schemas = await schemasFrom(directory)
    const files =
      second === undefined
        ? await runbookFiles(first, flags.text('title'), schemas)
        : await (first === 'kind' ? kindFiles : actionFiles)(second, schemas)
    const written = files.map(([name]) => join(directory, name))
    const existing = written.find((path) => existsSync(path))
    if (existing !== undefined)
      throw new UsageError(
        `${existing} already exists. Choose another name, or another directory with --out. Nothing was written.`,
      )
    mkdirSync(directory, { recursive: true })
    for (const [name, text] of files) writeFileSync(join(directory, name), text, { flag: 'wx' })
    if (flags.on('json')) terminal.out(JSON.stringify({ written }))
    else {
      const next = nextLines(written, directory, second !== undefined)
      terminal.out([`Created ${listed(written)}. Next steps:`, ...next].join('\n'))
    }
    return exitCodes.done
  },
}

type Files = readonly (readonly [name: string, text: string])[]

async function runbookFiles(name: string, title = 'Restart one follower', schemas = ''): Promise<Files> {
  const { runbookSchema } = await import('../../dsl/compile/runbook-schema.ts')
  refuseName('a runbook', name, runbookSchema.shape.name)
  return [
    [`${name}.yaml`, newRunbook({ name, title, schemas })],
    [`${name}.test.yaml`, newTest({ name, title, schemas })],
  ]
}

async function actionFiles(name: string, schemas: string): Promise<Files> {
  const { ownActionSchema } = await import('../../dsl/compile/own-action.ts')
  refuseName('an action', name, ownActionSchema.shape.name)
  const runbook = `try-${name.replaceAll('.', '-').toLowerCase()}`
  return [
    [`${name}.yaml`, newAction(name, schemas)],
    [`${runbook}.yaml`, newActionRunbook(name, runbook, schemas)],
    [`${runbook}.test.yaml`, newActionTest(name, schemas)],
  ]
}

async function kindFiles(name: string, schemas: string): Promise<Files> {
  const { ownKindSchema } = await import('../../dsl/compile/own-kind.ts')
  const { loadActionSpecs } = await import('../action-specs.ts')
  refuseName('a kind', name, ownKindSchema.shape.name)
  const builtIn = [...(await loadActionSpecs({ QUORATE_ACTIONS: '' })).keys()]
  if (builtIn.some((action) => action.startsWith(`${actionSubject(name)}.`)))
    throw new UsageError(
      `The prefix "${actionSubject(name)}" is used by built-in actions. Choose another name for the kind.`,
    )
  return newKindFiles(name, schemas)
}

function refuseName(what: string, name: string, schema: z.ZodType): void {
  const { error } = schema.safeParse(name)
  if (error)
    throw new UsageError(
      `"${name}" is not a valid name for ${what}. ${error.issues[0]?.message ?? ''}`.trim(),
    )
}

/** Returns the directory of the JSON Schemas, relative to the new files. */
async function schemasFrom(directory: string): Promise<string> {
  const { packageRoot } = await import('../../activities/common/package-root.ts')
  return relative(resolve(directory), join(packageRoot(), 'docs'))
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
  const width = Math.max(...rows.map(([command]) => command.length))
  return rows.map(([command, effect]) => `  ${command.padEnd(width)}  ${effect}`)
}
