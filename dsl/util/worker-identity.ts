/** What a worker tells others about itself. */
export interface WorkerTraits {
  readonly hasPolicy: boolean
  /** Set if it acts only for its owner. Workers that share an audit log have the same group, if they could read it. */
  readonly owner?: { readonly group: string | undefined } | undefined
  readonly trustsEveryone?: boolean
}

/** Builds a worker's Temporal identity from the SDK's default, its traits and the Quorate version. */
export const workerIdentity = (pid: number, machine: string, version: string, traits: WorkerTraits): string =>
  [
    `${pid}@${machine}`,
    traits.owner && (traits.owner.group === undefined ? '(owner)' : `(owner ${traits.owner.group})`),
    traits.trustsEveryone && '(trusts everyone)',
    traits.hasPolicy && '(policy)',
    `quorate/${version}`,
  ]
    .filter(Boolean)
    .join(' ')

export const hasOwner = (identity: string): boolean => identity.includes(' (owner')

export const ownerGroupOf = (identity: string): string | undefined => / \(owner (\w+)\)/.exec(identity)?.[1]

export const trustsEveryone = (identity: string): boolean => identity.includes(' (trusts everyone)')

export const hasPolicy = (identity: string): boolean => identity.includes(' (policy) quorate/')

/** Extracts the Quorate version from an identity. Undefined for other programs and workers that report no version. */
export const versionOfWorker = (identity: string): string | undefined =>
  / quorate\/(\S+)$/.exec(identity)?.[1]

/** True for a worker before 0.5.0. The earliest ones report no version. */
export const hasOldRules = (identity: string): boolean =>
  /^0\.[0-4]\./.test(versionOfWorker(identity) ?? '0.0.0')

export const mixedWorkersText = (old: readonly string[], queue: string): string =>
  `Task queue "${queue}" cannot be shared with workers older than 0.5.0, which can act for unknown callers and leave a temporary etcd open. Stop and upgrade ${old.join(', ')}. See "Stop all older workers" in CHANGELOG.md.`

/** A long poll lasts a minute, so any older poll must be from a worker that is gone. */
export const pollerFreshSeconds = 75

interface Poller {
  readonly identity?: string | null
  readonly lastAccessTime?: { readonly seconds?: unknown } | null
}

export const freshIdentities = (pollers: readonly Poller[], nowMs: number): readonly string[] =>
  pollers
    .filter(({ lastAccessTime }) => nowMs / 1000 - Number(lastAccessTime?.seconds ?? 0) < pollerFreshSeconds)
    .map(({ identity }) => identity ?? '')
