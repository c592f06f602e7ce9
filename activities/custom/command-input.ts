import { z } from 'zod'
import { shellCommand } from '../host/ssh/quote.ts'
import type { RemoteCommand } from '../host/ssh/remote-host.ts'
import { readReturned, returnsInput } from '../common/redact/returned.ts'
import { requireSecret } from '../common/redact/secret-value.ts'
import type { OwnCommand } from './command.ts'
import { argvOf, stopOnErrorDoc } from '../../dsl/compile/script-errors.ts'

const line = z.union([
  z
    .string()
    .min(1)
    .meta({ literal: 'Put the value into env, and read it in the script as "$NAME".' })
    .describe('A script for sh'),
  z.array(z.string()).min(1).describe('A program and its arguments'),
])

const variable = z.string().regex(/^[A-Za-z_][A-Za-z0-9_]*$/)
const reference = z.string().regex(/^(env|file):.+/)
const meanings = ['done', 'failed', 'refused'] as const

/** The inputs that all commands on a host share. */
export const commandInput = {
  host: z.string().describe('The host on which the command runs'),
  run: line.describe(
    'A list with the program and its arguments, or a text with a script for sh. Runs as root if the inventory has ssh.sudo',
  ),
  stopOnError: z.boolean().optional().describe(stopOnErrorDoc),
  env: z.record(variable, z.string()).optional().describe('Environment variables by name'),
  secrets: z
    .record(variable, reference)
    .optional()
    .describe('Environment variables with secrets: references (env:NAME or file:PATH) that the worker reads'),
  stdin: z.string().optional().describe('Text for the standard input of the command'),
  exitCodes: z
    .record(z.string().regex(/^\d{1,3}$/), z.enum(meanings))
    .optional()
    .describe(
      'What an exit code means: done, failed, or refused if the command changed nothing and a retry cannot help. Default: 0 is done, all others are failed',
    ),
  returns: returnsInput.describe(
    'What the command prints: text, lines, or { json: TYPE }, such as { json: { drained: integer, pods: [string] } }',
  ),
}

/** The inputs of an action that takes a host out of service. */
export const disruptInput = {
  cluster: z
    .string()
    .optional()
    .describe('The cluster whose member goes out of service; default: that of the runbook, if it has one'),
  alone: z
    .boolean()
    .default(false)
    .describe('Allow it even if the member is the only voter, so that the cluster is down meanwhile'),
}

const commandSchema = z.strictObject(commandInput)
export type CommandInput = z.output<typeof commandSchema>

/** Reads the secrets of a command. */
export async function prepareCommand(asked: CommandInput): Promise<OwnCommand> {
  const { host, exitCodes = {}, returns } = asked
  return { host, exitCodes, command: await withVariables(asked), read: (text) => readReturned(returns, text) }
}

/** The environment goes through stdin, because everybody on the host can read the arguments of a process. */
export async function withVariables({
  run,
  stopOnError,
  env = {},
  secrets = {},
  stdin = '',
}: Pick<CommandInput, 'stopOnError' | 'env' | 'secrets' | 'stdin'> & {
  readonly run: string | readonly string[]
}): Promise<RemoteCommand> {
  const argv = argvOf(run, stopOnError)
  const hidden = Object.entries(secrets).map(
    async ([name, source]) => [name, await requireSecret(source, `secret ${name}`)] as const,
  )
  const variables = [...Object.entries(env), ...(await Promise.all(hidden))]
  if (variables.length === 0) return { argv, stdin }
  const words = Buffer.from(
    variables.map(([name, value]) => `export ${name}=${shellCommand([value])}\n`).join(''),
  )
  return {
    shown: argv,
    argv: ['sh', '-c', withEnvironment, 'quorate', `${words.length}`, ...argv],
    stdin: `${words.toString()}${stdin}`,
  }
}

/** `dd` reads exactly so many bytes and leaves the rest of stdin to the command. */
const withEnvironment = 'eval "$(dd bs=1 count="$1" 2>/dev/null)"; shift; exec "$@"'
