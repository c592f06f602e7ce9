import type { Problem } from './problem.ts'
import { lineEnd, lineStart, problemAt, type ProblemDetails, type Source } from './source.ts'

/**
 * Finds values that need quoting, on the lines that contain the given error offsets. The parser reports many errors for
 * each such value but never suggests the fix.
 */
export function missingQuotes(source: Source, errors: readonly number[]): readonly Problem[] {
  const { text } = source
  return [...new Set(errors.map((at) => lineStart(text, at)))].flatMap((start) => {
    const line = text.slice(start, lineEnd(text, start)).trimEnd()
    const found = line.length > maxLine ? undefined : mistakeIn(line)
    if (found === undefined) return []
    const { at, value, ...details } = found
    return [problemAt(source, { start: start + at, end: start + at + value.length }, details)]
  })
}

const maxLine = 1000

type Mistake = ProblemDetails & { readonly at: number; readonly value: string }

function mistakeIn(line: string): Mistake | undefined {
  const [head = '', key] = /^ *(?:- +)*(?:([\w.-]+): +)?/.exec(line) ?? []
  const value = line.slice(head.length)
  const whole = { code: 'YAML_SYNTAX', at: head.length, value, hint: quote(value) } as const
  const isCondition = conditionKeys.has(key ?? '')
  if (isCondition && /^![^!]/.test(value))
    return { ...whole, message: 'YAML reads "!" at the start of a value as a tag.' }
  if (value.startsWith('{{')) return { ...whole, message: 'YAML reads "{{" as a map.', hint: otherTemplate }
  if (isCondition && /^["'[]/.test(value) && withoutStrings(value).trim() !== '')
    return {
      ...whole,
      message: `Because this value starts with ${value[0]}, YAML ends it before the end of the expression.`,
    }
  if (/^[[{]/.test(value)) return inBrackets(line, head.length)
  if (key !== undefined && /^[^"'|>&*!#]/.test(value) && /: /.test(value.replace(/ #.*/, '')))
    return { ...whole, message: 'YAML reads ": " in a value as the start of a map.' }
  // A bracketed map or list can span several lines.
  return line.endsWith(',') ? inBrackets(line, head.length) : undefined
}

const conditionKeys: ReadonlySet<string> = new Set(['if', 'until', 'that', 'forEach', 'switch', 'when'])

const otherTemplate = 'Write expressions as ${{ inputs.name }}. Quote any other text that contains "{{".'

function inBrackets(line: string, from: number): Mistake | undefined {
  const bare = withoutStrings(line)
  const open = bare.indexOf('${{', from)
  const close = bare.indexOf('}}', open)
  if (open < 0 || close < 0) return undefined
  const before = /(?:[,[]|: )[^,:[]*$/.exec(bare.slice(0, open))?.[0].replace(/^. */, '') ?? ''
  const after = /^(?:\$\{\{.*?\}\}|[^,\]}])*/.exec(bare.slice(open))?.[0].trimEnd() ?? ''
  const value = line.slice(open - before.length, open + after.length)
  const message = 'Inside { } or [ ], a value that contains "${{" must be quoted.'
  return { code: 'YAML_SYNTAX', at: open - before.length, value, message, hint: quote(value) }
}

const withoutStrings = (text: string): string =>
  text.replace(/'[^']*'|"(?:\\.|[^"\\])*"/g, (string) => ' '.repeat(string.length))

function quote(value: string): string {
  if (value.length > 100 || /\p{C}/u.test(value)) return 'Put the whole value in quotes.'
  const isDouble = value.includes("'") && !/["\\]/.test(value)
  return `Put it in quotes: ${isDouble ? `"${value}"` : `'${value.replaceAll("'", "''")}'`}`
}
