/** In place of a host, this names the machine of the worker. No host of an inventory can have this name. */
export const workersMachine = '@worker'
