import { isScalar, parseAllDocuments, type Scalar, visit } from 'yaml'
import { comparable, isLoopback } from '../../../../dsl/util/address.ts'
import { type Edited, refusedEdit } from '../../../../dsl/inventory/inventory-edit.ts'
import { spliced } from '../../config/formats/settings-text.ts'

/** Returns the new client URLs for `--etcd-servers` given the current ones. */
export type ChooseServers = (present: readonly string[]) => readonly string[]

/**
 * Changes `--etcd-servers` in the commands of a pod manifest. The flag can be one argument (`--etcd-servers=URLS`), two
 * arguments, or part of a shell command. Preserves comments, quotes and layout.
 * Source: kube-apiserver's command line reference. `--etcd-servers-overrides` is left alone: it is for other etcd
 * clusters.
 */
export function manifestWithServers(text: string, choose: ChooseServers): Edited {
  const found = wordsOf(text)
  if (typeof found === 'string') return refusedEdit(found)
  if (found.length === 0) return refusedEdit('none of its commands has an --etcd-servers flag')
  const edited = rewritten(text, found, choose)
  const again = wordsOf(edited)
  const read = typeof again === 'string' ? [] : again.map(({ value }) => value)
  const written = found.map(({ value }) => next(value, choose))
  return read.join(' ') === written.join(' ')
    ? { ok: true, text: edited }
    : refusedEdit('the new --etcd-servers value cannot be written to it')
}

/**
 * Changes every `--etcd-servers` outside comments in a systemd unit or environment file. If the flag is absent, changes
 * a variable whose name ends in `ETCD_SERVERS` instead. Preserves the rest of the file.
 */
export function unitWithServers(text: string, choose: ChooseServers): Edited {
  const found = placesIn(text)
  if (found.length === 0) return refusedEdit('it has no --etcd-servers flag outside comments')
  const variable = found.map(({ value }) => /\$\{?\w+\}?/.exec(value)?.[0]).find((name) => name !== undefined)
  if (variable !== undefined)
    return refusedEdit(
      `--etcd-servers is taken from ${variable}, so specify the file that sets that variable`,
    )
  return { ok: true, text: rewritten(text, found, choose) }
}

/** Returns the values of `--etcd-servers` in a file, or an empty list if the file is invalid. */
export function serversIn(kind: 'manifest' | 'unit', text: string): readonly string[] {
  const found = kind === 'manifest' ? wordsOf(text) : placesIn(text)
  return typeof found === 'string' ? [] : found.map(({ value }) => value)
}

/** Returns the `--secure-port` in a file, if any. It distinguishes several API servers on one host. */
export function securePortIn(text: string): string | undefined {
  return /(?<=^(?![ \t]*[#;]).*?)--secure-port(?:=|["'\s-]+)(\d+)/m.exec(text)?.[1]
}

/**
 * Chooses the etcd servers for one API server. Keeps the current order, removes the URLs of former members and appends
 * new ones. A loopback URL refers to the member on the API server's own host. An API server that uses only that member
 * is left unchanged.
 */
export function chooseServers(
  members: readonly { readonly host?: string; readonly clientUrl: string }[],
  apiHost: string,
): ChooseServers {
  const urls = members.map(({ clientUrl }) => clientUrl)
  const own = members.find(({ host }) => host === apiHost)?.clientUrl
  /** Returns the client URL of the member that a URL points to, if any. */
  const memberAt = (url: string) => {
    if (urls.includes(url)) return url
    return own !== undefined && isLoopbackOf(url, own) ? own : undefined
  }
  return (present) => {
    const kept = present.filter((url) => memberAt(bare(url)) !== undefined)
    const onlyOwn = present.every((url) => !urls.includes(bare(url)) && memberAt(bare(url)) === own)
    if (own !== undefined && present.length > 0 && onlyOwn) return present
    const named = new Set(kept.map((url) => memberAt(bare(url))))
    return [...kept, ...urls.filter((url) => !named.has(url))]
  }
}

function bare(url: string): string {
  return comparable(url.replace(/\/$/, ''))
}

function isLoopbackOf(url: string, own: string): boolean {
  if (!URL.canParse(url) || !URL.canParse(own)) return false
  const [a, b] = [new URL(url), new URL(own)]
  return isLoopback(a.hostname) && a.port === b.port && a.protocol === b.protocol
}

/** The position of a list of URLs in the file content. */
interface Place {
  readonly start: number
  readonly end: number
  readonly value: string
  /** The span that must be quoted, because a plain scalar in a YAML flow sequence `[…]` cannot contain commas. */
  readonly toQuote?: { readonly start: number; readonly end: number }
}

const flag = '--etcd-servers'

function wordsOf(text: string): readonly Place[] | string {
  const documents: ReturnType<typeof parseAllDocuments> = parseAllDocuments(text)
  const broken = documents.flatMap(({ errors }) => errors)[0]
  if (broken !== undefined)
    return `it is not valid YAML (${broken.message.split('\n')[0]?.replace(/:$/, '')})`
  const words: Place[] = []
  for (const document of documents) {
    visit(document, {
      Seq: (_key, { items, flow }) => {
        const scalars = items.map((item) => (isScalar(item) ? item : undefined))
        words.push(...serverWords(text, scalars, flow === true))
      },
    })
  }
  return words
}

function serverWords(text: string, items: readonly (Scalar | undefined)[], flow: boolean): readonly Place[] {
  return items.flatMap((item, index) => {
    if (typeof item?.value !== 'string' || !item.range) return []
    const [start, end] = item.range
    const plain = item.type === 'PLAIN'
    const toQuote = flow && plain ? { toQuote: { start, end } } : {}
    if (items[index - 1]?.value === flag) {
      const inner = plain ? 0 : 1
      return [{ start: start + inner, end: start + inner + item.value.length, value: item.value, ...toQuote }]
    }
    return valuesIn(text.slice(start, end), flagValue).map((place) => ({
      start: start + place.start,
      end: start + place.end,
      value: place.value,
      ...toQuote,
    }))
  })
}

function rewritten(text: string, places: readonly Place[], choose: ChooseServers): string {
  const edits = places.flatMap((place) => {
    const value = next(place.value, choose)
    const { start, end } = place.toQuote ?? place
    const inside = text.slice(start, place.start) + value + text.slice(place.end, end)
    return value === place.value ? [] : [{ start, end, text: place.toQuote ? `"${inside}"` : inside }]
  })
  return spliced(text, edits)
}

/** Returns the new value. A value that already lists the right servers is kept as is, even if formatted differently. */
function next(value: string, choose: ChooseServers): string {
  const present = value.split(',').map((url) => url.trim())
  const chosen = choose(present.filter(Boolean))
  const same = chosen.length === present.length && chosen.every((url, index) => url === present[index])
  return same ? value : chosen.join(',')
}

/** Finds the values of the flag, falling back to the values of the variables. */
function placesIn(text: string): readonly Place[] {
  const flags = valuesIn(text, flagValue)
  return flags.length > 0 ? flags : valuesIn(text, variableValue)
}

function valuesIn(text: string, pattern: RegExp): readonly Place[] {
  return [...text.matchAll(pattern)].map(({ index, 1: before = '', 2: value = '' }) => {
    const start = index + before.length
    return { start, end: start + value.length, value }
  })
}

/** Matches the flag outside comments. The value can be on the next line after a backslash. */
const flagValue =
  /(?<=^(?![ \t]*[#;]).*?)((?<![\w-])--etcd-servers(?:=|(?:[ \t]|\\\r?\n)+)["']?)([^\s"'\\]+)/gm

const variableValue = /(?<=^[ \t]*(?:export[ \t]+)?)(\w*ETCD_SERVERS=["']?)([^\s"'\\]+)/gim
