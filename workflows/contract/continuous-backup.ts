/** The workflow `quorateContinuousBackup` has the name of a cluster as its input, and so has the activity `quorate.changes`. */
export const continuousBackupId = (cluster: string): string => `quorate-continuous-backup/${cluster}`
