import { argvText, isScript } from './argv-text.ts'

/**
 * Formats a command for a plan, with the lines of the scripts that people wrote. Quorate's own scripts are shown by
 * the name that follows them.
 */
export function withScriptLines(
  argv: readonly string[],
  action = '',
): { readonly command: string; readonly lines: readonly string[] } {
  const isNamed = (at: number) => argv[at - 2] === 'sh' && argv[at - 1] === '-c' && at < argv.length - 1
  const isShown = (word: string, at: number) =>
    isScript(word) && (action.startsWith('host.run.') || !isNamed(at))
  return {
    command: argvText(argv.map((word, at) => (isShown(word, at) ? '(the text below)' : word))),
    lines: argv.filter(isShown).flatMap((script) => script.trimEnd().split(/\r?\n/)),
  }
}
