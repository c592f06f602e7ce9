/** Returns the ID of a cluster's `quorateContinuousBackup` workflow. */
export const continuousBackupId = (cluster: string): string => `quorate-continuous-backup/${cluster}`
