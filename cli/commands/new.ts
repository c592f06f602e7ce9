import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { type Command, UsageError } from '../command.ts'
import { exitCodes } from '../exit-codes.ts'
import type { z } from 'zod'
import { listed } from '../../dsl/util/near.ts'
import { newAction, newActionRunbook, newActionTest } from '../files/new-action.ts'
import { newRunbook, newTest } from '../files/new-runbook.ts'

export const newCommand: Command = {
  name: 'new',
  usage: '[action] NAME [--title TEXT] [--out DIR]',
  summary: 'write a small runbook or action with its test, as a start for your own',
  details: `Writes NAME.yaml and NAME.test.yaml. With "action", it writes an action, and a runbook that uses it with its test.
Existing files are never overwritten.`,
  flags: {
    title: { type: 'string', value: 'TEXT', help: 'the title of the runbook, in one line' },
    out: { type: 'string', short: 'o', value: 'DIR', help: 'write the files here (default: this directory)' },
  },
  positionals: { min: 1, max: 2 },
  async run({ positionals, flags, terminal }) {
    const [kind = '', actionName] = positionals
    if (actionName !== undefined && kind !== 'action')
      throw new UsageError(`Unexpected argument "${actionName}".`)
    const directory = flags.text('out') ?? '.'
    const schemas = await schemasFrom(directory)
    const files =
      actionName === undefined
        ? await runbookFiles(kind, flags.text('title'), schemas)
        : await actionFiles(actionName, schemas)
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
      const next = nextLines(written, directory, actionName !== undefined)
      terminal.out([`${listed(written)} written. Next:`, ...next].join('\n'))
    }
    return exitCodes.done
  },
}

type Files = readonly (readonly [name: string, text: string])[]

async function runbookFiles(
  name: string,
  title = 'Restart one member that does not lead',
  schemas = '',
): Promise<Files> {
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

function refuseName(what: string, name: string, schema: z.ZodType): void {
  const { error } = schema.safeParse(name)
  if (error)
    throw new UsageError(`"${name}" cannot be ${what}'s name. ${error.issues[0]?.message ?? ''}`.trim())
}

/** Returns the directory of the JSON Schemas, relative to the new files. */
async function schemasFrom(directory: string): Promise<string> {
  const { packageRoot } = await import('../../activities/common/package-root.ts')
  return relative(resolve(directory), join(packageRoot(), 'docs'))
}

function nextLines(written: readonly string[], directory: string, isAction: boolean): readonly string[] {
  const test = written.find((file) => file.endsWith('.test.yaml')) ?? ''
  const own = isAction ? `QUORATE_ACTIONS=${directory} ` : ''
  const rows = [
    [`${own}quorate test ${test}`, 'runs its tests, without a cluster'],
    [`quorate lint ${written[0] ?? ''}`, 'checks it'],
    [`${own}quorate actions`, 'lists the actions for its steps'],
    [`${own}QUORATE_RUNBOOKS=${directory} quorate up`, 'starts a lab whose worker can run it'],
  ] as const
  const width = Math.max(...rows.map(([command]) => command.length))
  return rows.map(([command, effect]) => `  ${command.padEnd(width)}  ${effect}`)
}
