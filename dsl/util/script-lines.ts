import { argvText, isScript } from './argv-text.ts'
import { recordOf, type Values } from './json.ts'

/**
 * Formats a command for a plan, including the variables and full text of user-written scripts. Secrets are shown as
 * references, and Quorate's built-in scripts only by name.
 */
export function withScriptLines(
  argv: readonly string[],
  { action = '', with: input = {} }: { readonly action?: string; readonly with?: Values },
): { readonly command: string; readonly lines: readonly string[] } {
  const isOwn = action.startsWith('host.run.')
  const variables = Object.entries(isOwn ? { ...recordOf(input['env']), ...recordOf(input['secrets']) } : {})
  const isNamed = (at: number) => argv[at - 2] === 'sh' && argv[at - 1] === '-c' && at < argv.length - 1
  const isShown = (word: string, at: number) => isScript(word) && (isOwn || !isNamed(at))
  return {
    command: [
      ...variables.map(([name, value]) => `${name}=${argvText([String(value)])}`),
      argvText(argv.map((word, at) => (isShown(word, at) ? '(the text below)' : word))),
    ].join(' '),
    lines: argv.filter(isShown).flatMap((script) => script.trimEnd().split(/\r?\n/)),
  }
}
