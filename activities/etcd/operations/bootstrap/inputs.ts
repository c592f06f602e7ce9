import { z } from 'zod'

/** Inputs shared by the actions that create a cluster. */
export const newCluster = z.strictObject({ cluster: z.string().describe('The cluster to create') })

export const pkiInputs = {
  pki: z.string().default('/etc/etcd/pki').describe('Directory for the certificates on every host'),
  pkiFrom: z
    .string()
    .default('')
    .describe(
      `Directory on the worker's machine to upload certificates from. The path is relative to the inventory, and the directory has one subdirectory per host. Empty if the certificates are already on the hosts`,
    ),
}

export const srvName = z
  .string()
  .default('')
  .describe('For dns discovery: the SRV name suffix, as in --discovery-srv-name')
