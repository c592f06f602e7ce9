/** A reserved host name that means the worker's machine. Inventory hosts cannot use this name. */
export const workersMachine = '@worker'

/** Returns the directory for the copies of backups that no second host could take. */
export const workerBackups = (stateDirectory: string): string => `${stateDirectory}/worker-backups`
