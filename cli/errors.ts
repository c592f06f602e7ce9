import { type ExitCode, exitCodes, setting } from './command.ts'
import { plainLine } from './view/terminal.ts'

/** Thrown to exit a command with a message and a specific exit code. */
export class CommandEnded extends Error {
  override readonly name = 'CommandEnded'
  readonly code: ExitCode

  constructor(message: string, code: ExitCode) {
    super(message)
    this.code = code
  }
}

/** Maps an error to a user-facing message and an exit code. The stack trace is included only with QUORATE_DEBUG. */
export function explainError(
  error: unknown,
  environment: NodeJS.ProcessEnv,
): { readonly text: string; readonly code: ExitCode } {
  if (!(error instanceof Error)) return { text: String(error), code: exitCodes.failed }
  const code = error instanceof CommandEnded ? error.code : codes[error.name]
  if (code !== undefined) return { text: error.message, code }
  const isBug = error instanceof TypeError || error instanceof ReferenceError || error instanceof RangeError
  const text = isBug
    ? `This is a bug in Quorate (${plainLine(error.message)}). Please rerun with QUORATE_DEBUG=1 and report it with the output.`
    : error.message
  const stack = setting(environment, 'QUORATE_DEBUG') === undefined ? '' : `\n${error.stack ?? ''}`
  return { text: `${text}${stack}`, code: exitCodes.failed }
}

const codes: Readonly<Record<string, ExitCode>> = {
  UsageError: exitCodes.usage,
  InputError: exitCodes.usage,
  Rejected: exitCodes.usage,
  Unreachable: exitCodes.unreachable,
  BinaryMissingError: exitCodes.failed,
}
