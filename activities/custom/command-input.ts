import { z } from 'zod'
import { shellCommand } from '../host/ssh/quote.ts'
import type { RemoteCommand } from '../host/ssh/remote-host.ts'
import { readReturned, returnsInput } from '../common/redact/returned.ts'
import { requireSecret } from '../common/redact/secret-value.ts'
import type { CustomCommand } from './command.ts'
import { stopOnErrorDoc } from '../../dsl/compile/script.ts'
import type { ActionContext } from '../engine/action/action.ts'
import { type CommandLine, commandLineOf } from './script-command.ts'

const line = z.union([
  z
    .string()
    .min(1)
    .meta({ literal: 'Pass the value in env and read it in the script as "$NAME".' })
    .describe('A shell script, run with sh, or with bash if its #! line says so'),
  z.array(z.string()).min(1).describe('A program and its arguments'),
])

const variable = z.string().regex(/^[A-Za-z_][A-Za-z0-9_]*$/)
const reference = z.string().regex(/^(env|file):.+/)
const meanings = ['done', 'failed', 'refused'] as const

/** Inputs common to all commands that run on a host. */
export const commandInput = {
  host: z.string().describe('The host to run the command on'),
  run: line.describe(
    'The program and its arguments as a list, or a shell script as a string. Runs as root if the inventory sets ssh.sudo',
  ),
  stopOnError: z.boolean().optional().describe(stopOnErrorDoc),
  env: z.record(variable, z.string()).optional().describe('Environment variables by name'),
  secrets: z
    .record(variable, reference)
    .optional()
    .describe('Secret environment variables, as references (env:NAME or file:PATH) that the worker resolves'),
  stdin: z.string().optional().describe('Text to pass to the command on standard input'),
  exitCodes: z
    .record(z.string().regex(/^\d{1,3}$/), z.enum(meanings))
    .optional()
    .describe(
      'Maps exit codes to done, failed or refused. Refused means that the command changed nothing and retrying will not help. By default, 0 is done and any other code is failed',
    ),
  returns: returnsInput.describe(
    'The format of the output: text, lines, or { json: TYPE }, such as { json: { drained: integer, pods: [string] } }',
  ),
}

/** The inputs of an action that takes a host out of service. */
export const disruptInput = {
  cluster: z
    .string()
    .optional()
    .describe(
      'The cluster whose member is taken out of service. Defaults to the cluster of the runbook, if any',
    ),
  alone: z
    .boolean()
    .default(false)
    .describe(
      'Proceed even if this is the only voting member. The cluster will then be temporarily unavailable',
    ),
}

const commandSchema = z.strictObject(commandInput)
export type CommandInput = z.output<typeof commandSchema>

/** Prepares a command to run, resolving its secrets. */
export async function prepareCommand(asked: CommandInput, context: ActionContext): Promise<CustomCommand> {
  const { host, exitCodes = {}, returns } = asked
  const commandLine = commandLineOf(asked, context)
  const command = await withVariables(commandLine, asked)
  return {
    host,
    exitCodes,
    command,
    stopsEarly: commandLine.stopsEarly,
    read: (text) => readReturned(returns, text),
  }
}

/** Resolves secret references to pairs of name and value. `what` precedes the name in error messages. */
export const readSecrets = (references: Readonly<Record<string, string>>, what: string) =>
  Promise.all(
    Object.entries(references).map(
      async ([name, source]) => [name, await requireSecret(source, `${what} ${name}`)] as const,
    ),
  )

/** Passes the environment through stdin, because process arguments are visible to every user on the host. */
export async function withVariables(
  { argv, shown }: CommandLine,
  { env = {}, secrets = {}, stdin = '' }: Pick<CommandInput, 'env' | 'secrets' | 'stdin'>,
): Promise<RemoteCommand> {
  const received = await readSecrets(secrets, 'secret')
  const variables = [...Object.entries(env), ...received]
  if (variables.length === 0) return { argv, stdin, ...(shown !== argv && { shown }) }
  const words = Buffer.from(
    variables.map(([name, value]) => `export ${name}=${shellCommand([value])}\n`).join(''),
  )
  return {
    shown,
    received,
    argv: ['sh', '-c', withEnvironment, 'quorate', `${words.length}`, ...argv],
    stdin: `${words.toString()}${stdin}`,
  }
}

/** `dd` reads exactly the given number of bytes and leaves the rest of stdin for the command. */
const withEnvironment = 'eval "$(dd bs=1 count="$1" 2>/dev/null)"; shift; exec "$@"'
