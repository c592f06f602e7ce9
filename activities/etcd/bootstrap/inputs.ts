import { z } from 'zod'

/** The inputs that the actions for a new cluster share. */
export const newCluster = z.strictObject({ cluster: z.string().describe('The cluster to create') })

export const pkiInputs = {
  pki: z.string().default('/etc/etcd/pki').describe('Directory for the certificates on every host'),
  pkiFrom: z
    .string()
    .default('')
    .describe(
      `Directory on the worker's machine to upload certificates from, with one subdirectory for each host; relative to the inventory; "" if the hosts have them`,
    ),
}

export const srvName = z
  .string()
  .default('')
  .describe("For DNS: the records' suffix, as in --discovery-srv-name")
