/** The name of a worker in Temporal: that of Temporal's SDK, and the version of Quorate. */
export const workerIdentity = (pid: number, machine: string, version: string): string =>
  `${pid}@${machine} quorate/${version}`

/** Undefined for other programs, and for workers that do not tell their version. */
export const versionOfWorker = (identity: string): string | undefined =>
  / quorate\/(\S+)$/.exec(identity)?.[1]
