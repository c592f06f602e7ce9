import { recordOf } from '../util/json.ts'

/** The kinds of impact on a cluster, from least to most severe. Approving one kind also approves less severe kinds. */
export const harmKinds = ['change', 'disruption', 'outage', 'data-loss'] as const

export type HarmKind = (typeof harmKinds)[number]

/** The impact that an action has on a cluster, or that an approval permits. An omitted bound means no limit. */
export interface Harm {
  /** Empty for a run without a cluster. */
  readonly cluster: string
  readonly kind: HarmKind
  /** The origin of the restored data: `HOST:PATH` for a snapshot, `HOST` for any data on that host. */
  readonly source?: string
  /** The last revision that is kept. */
  readonly revision?: number
  /** The last revision that is lost, if known. */
  readonly knownRevision?: number
}

export const isAtLeast = (kind: HarmKind, least: HarmKind): boolean =>
  harmKinds.indexOf(kind) >= harmKinds.indexOf(least)

/** True if an approval for the impact `approved` also permits the impact `needed`. */
export function covers(approved: Harm, needed: Harm): boolean {
  if (approved.cluster !== needed.cluster || !isAtLeast(approved.kind, needed.kind)) return false
  if (needed.kind !== 'data-loss') return true
  const { source, revision = -Infinity, knownRevision = Infinity } = approved
  return (
    (source === undefined || needed.source === source || needed.source?.startsWith(`${source}:`) === true) &&
    sameIfEmpty(needed.revision ?? -Infinity) >= sameIfEmpty(revision) &&
    sameIfEmpty(needed.knownRevision ?? Infinity) <= sameIfEmpty(knownRevision)
  )
}

/** Normalizes the revision of an empty store, which is 1 in a running etcd but 0 in `etcdutl snapshot status`. */
const sameIfEmpty = (revision: number): number => (revision === 0 ? 1 : revision)

/** Parses a `Harm` from JSON. "" and -1 mean that a bound is unknown. Returns undefined for an invalid value. */
export function harmIn(value: unknown): Harm | undefined {
  const { cluster, kind: named, source, revision, knownRevision } = recordOf(value)
  const kind = harmKinds.find((one) => one === named)
  if (kind === undefined || typeof cluster !== 'string') return undefined
  if (kind !== 'data-loss') return { cluster, kind }
  return {
    cluster,
    kind,
    ...(typeof source === 'string' && source !== '' && { source }),
    ...(typeof revision === 'number' && revision >= 0 && { revision }),
    ...(typeof knownRevision === 'number' && knownRevision >= 0 && { knownRevision }),
  }
}

/** Describes an impact as a noun phrase: `an outage of prod`. */
export function harmText({ cluster, kind, source, revision, knownRevision }: Harm): string {
  const subject = `${nouns[kind]} ${cluster || 'the hosts of this run'}`
  if (kind !== 'data-loss') return subject
  const bounds = [
    ...(source === undefined ? [] : [`restored from ${source}`]),
    ...(revision ? [`kept up to revision ${revision}`] : []),
    ...(knownRevision ? [`newest revision ${knownRevision}`] : []),
  ]
  return bounds.length === 0 ? subject : `${subject} (${bounds.join(', ')})`
}

const nouns: Readonly<Record<HarmKind, string>> = {
  change: 'a change to',
  disruption: 'a disruption of',
  outage: 'an outage of',
  'data-loss': 'data loss in',
}
