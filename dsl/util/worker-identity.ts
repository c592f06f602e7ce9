/**
 * Builds a worker's Temporal identity from the SDK's default, a marker if the worker has a policy, and the Quorate
 * version.
 */
export const workerIdentity = (pid: number, machine: string, version: string, withPolicy: boolean): string =>
  `${pid}@${machine}${withPolicy ? ' (policy)' : ''} quorate/${version}`

export const hasPolicy = (identity: string): boolean => identity.includes(' (policy) quorate/')

/** Extracts the Quorate version from an identity. Undefined for other programs and workers that report no version. */
export const versionOfWorker = (identity: string): string | undefined =>
  / quorate\/(\S+)$/.exec(identity)?.[1]
