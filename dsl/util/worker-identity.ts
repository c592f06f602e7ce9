/** The name of a worker in Temporal: that of Temporal's SDK, whether it has a policy, and the version of Quorate. */
export const workerIdentity = (pid: number, machine: string, version: string, withPolicy: boolean): string =>
  `${pid}@${machine}${withPolicy ? ' (policy)' : ''} quorate/${version}`

export const hasPolicy = (identity: string): boolean => identity.includes(' (policy) quorate/')

/** Undefined for other programs, and for workers that do not tell their version. */
export const versionOfWorker = (identity: string): string | undefined =>
  / quorate\/(\S+)$/.exec(identity)?.[1]
