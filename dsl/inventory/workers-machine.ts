/** A reserved host name that means the worker's machine. Inventory hosts cannot use this name. */
export const workersMachine = '@worker'
