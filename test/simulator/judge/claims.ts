import type { Approval } from '../../../workflows/contract/ports.ts'

/**
 * Reads what Quorate tells a person about a loss. The judge has to read words, because they are what can be false. A
 * loss in unknown words is a violation, and the tests require each kind of claim to occur.
 */

/** A copy of the data: HOST for a member's, otherwise HOST:PATH. */
type Place = string

/** The writes that a question says will be lost. */
export type Extent =
  | { readonly kind: 'none' | 'any' | 'of-stops' | 'unreadable'; readonly words: string }
  | { readonly kind: 'after'; readonly words: string; readonly ms: number }
  | { readonly kind: 'only-in'; readonly words: string; readonly places: readonly Place[] }

/** A statement about a restore from `source`. */
export type Claim = { readonly words: string; readonly source: Place } & (
  | { readonly kind: 'nothing-lost' | 'no-manifest' }
  | { readonly kind: 'exactly' | 'at-least'; readonly revisions: number }
  | { readonly kind: 'old-data-kept'; readonly places: readonly Place[] }
)

export const claimKinds = ['nothing-lost', 'no-manifest', 'exactly', 'at-least', 'old-data-kept'] as const

const hostsIn = (text: string): readonly string[] => text.match(/\bh\d\b(?!:)/g) ?? []

const placesIn = (text: string): readonly Place[] => [
  ...[...text.matchAll(/(?:data|copy) on ((?:h\d(?:, )?)+)/g)].flatMap(([, hosts = '']) => hostsIn(hosts)),
  ...[...text.matchAll(/the (?:backup|directory) (h\d:\S+?)[.,]?(?: |$)/g)].map(([, place = '']) => place),
]

/** Returns the extents of the short form, which is all that many approvers read. */
export function extentsIn({ consequences, harm, message }: Approval): readonly Extent[] {
  const ofSource = (words: string): Extent => ({ kind: 'only-in', words, places: [harm?.source ?? ''] })
  if (!consequences) return harm?.kind === 'data-loss' ? [ofSource(message)] : []
  return consequences.flatMap(({ kind, code, text, brief: words = text }): Extent | readonly Extent[] => {
    if (kind !== 'loss') return []
    if (code === 'other-history') return { kind: 'only-in', words: text, places: placesIn(text) }
    // A start gives up nothing that a recovery could still propose.
    if (words.includes('only a backup has')) return { kind: 'of-stops', words }
    if (words.startsWith('none')) return { kind: 'none', words }
    if (words.startsWith('Writes that exist only in this data')) return ofSource(words)
    const [, time] = /^(?:any|possibly) writes after (.*) UTC/.exec(words) ?? []
    const ofLog = words.includes('the last log entries on') ? [ofSource(words)] : []
    if (time) return [{ kind: 'after', words, ms: Date.parse(`${time}Z`) }, ...ofLog]
    const isOpen = /^(unknown|at least revisions|all writes|whatever an unfinished)/.test(words)
    return { kind: isOpen ? 'any' : 'unreadable', words }
  })
}

/** Reads the figures in the description of one loss. */
export function figuresIn(words: string, source: Place): readonly Claim[] {
  if (/^$|No acknowledged writes will be lost|^no acknowledged writes/.test(words))
    return [{ kind: 'nothing-lost', words, source }]
  const [, exact] = /^(\d+) revisions?/.exec(words) ?? []
  const [, least] = /at least (\d+) revisions?/.exec(words) ?? []
  if (exact) return [{ kind: 'exactly', revisions: Number(exact), words, source }]
  const revisions = Number(least)
  return revisions > 0 ? [{ kind: 'at-least', revisions, words, source }] : []
}

/** Returns the claims in the details of a recovery's question. */
export function claimsIn({ consequences = [], harm, message }: Approval): readonly Claim[] {
  const source = harm?.source ?? ''
  const own = consequences.flatMap(({ code, text: words }): readonly Claim[] => {
    if (words.includes('Without a manifest')) return [{ kind: 'no-manifest', words, source }]
    if (code === 'lost-writes' && source) return figuresIn(words, source)
    const [, hosts] = /old data is kept(.*)/.exec(code === 'no-rollback' ? words : '') ?? []
    return hosts === undefined ? [] : [{ kind: 'old-data-kept', words, source, places: hostsIn(hosts) }]
  })
  const compared = [...message.matchAll(/^Recovery from a \w+ \((h\d[^,)]*).*?\) loses: (.*)$/gm)]
  return [...own, ...compared.flatMap(([, place = '', words = '']) => figuresIn(words, place))]
}
