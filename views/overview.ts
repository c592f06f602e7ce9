import { isRecord } from '../dsl/util/json.ts'

/** The opening of a diagnosis. A survey's `overview` output describes the fields. */
export interface Overview {
  readonly problem: string
  readonly data: string
  readonly action: string
  readonly more: string
  readonly follows: string
  readonly backups: string
  readonly folded: readonly number[]
  readonly unknown: readonly string[]
}

/** Returns undefined for a custom kind, and for a stored diagnosis that has no overview. */
export function overviewIn({ overview }: Readonly<Record<string, unknown>>): Overview | undefined {
  if (!isRecord(overview) || !overview['problem']) return undefined
  const { folded, unknown } = overview
  const part = (name: string) => (typeof overview[name] === 'string' ? overview[name] : '')
  return {
    problem: part('problem'),
    data: part('data'),
    action: part('action'),
    follows: part('follows'),
    more: part('more'),
    backups: part('backups'),
    folded: Array.isArray(folded) ? folded.map(Number) : [],
    unknown: Array.isArray(unknown) ? unknown.map(String) : [],
  }
}

/** For example, `member-stopped (h2, h3), voters-too-few`. */
export const findingNames = (
  findings: readonly Readonly<Record<'code' | 'host' | 'member', string>>[],
): string =>
  [...new Set(findings.map(({ code }) => code))]
    .map((name) => {
      const subjects = new Set(
        findings.flatMap(({ code, host, member }) => (code === name && (host || member)) || []),
      )
      return subjects.size === 0 ? name : `${name} (${[...subjects].join(', ')})`
    })
    .join(', ')

/** Splits a text after its first sentence. */
export function splitSentence(written: string): readonly [first: string, rest: string] {
  const end = /(?<=[.!?]"?)\s+/.exec(written)
  return end ? [written.slice(0, end.index), written.slice(end.index + end[0].length)] : [written, '']
}
