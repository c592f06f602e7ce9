import { normalize } from 'node:path/posix'
import { z } from 'zod'
import { mapValues } from '../../dsl/util/json.ts'
import { ActionError, attempt } from '../common/failure.ts'
import { clusterNamed } from '../common/look-up.ts'
import { shellScript } from '../common/shell-script.ts'
import { type ActionContext, defineAction, type Precondition } from '../engine/action/action.ts'
import { jobKey } from '../engine/action/job-key.ts'
import { layoutOn } from '../etcd/access/client/look-up.ts'
import type { OnHost } from '../etcd/access/host/etcd-host.ts'
import { localEtcdIn } from './cluster-configuration.ts'
import { clusterInput, componentArgv, folderOn, isManageable, readLines } from './control-plane.ts'

/**
 * `kubeadm upgrade` writes etcd's manifest anew from the ConfigMap kubeadm-config, so it reverts a setting that only the
 * manifest has. Source: Kubernetes documentation, "Reconfiguring a kubeadm cluster".
 */

const settings = z.record(z.string(), z.string())

const nextStep =
  'Fix that and retry. Or skip this step, and add the settings to etcd.local.extraArgs in the ConfigMap kubeadm-config, or `kubeadm upgrade` will revert them. See "Let etcd-reconfigure update kubeadm-config" in CHANGELOG.md.'

export const kubeadmSettingsRead = defineAction({
  name: 'kubeadm.settings.read',
  title: "read etcd's settings from kubeadm's configuration",
  doc: "Reads etcd.local.extraArgs from the ConfigMap kubeadm-config, through the first API server on a member's host that responds. Changes nothing.",
  effect: 'read',
  needs: ['host'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: clusterInput,
    settings: settings.describe('The settings to look up, keyed by flag. Their values are ignored'),
  }),
  output: z.strictObject({
    host: z
      .string()
      .describe('The host whose API server responded; "" if no such ConfigMap describes this etcd'),
    settings: settings.describe('The values in the ConfigMap, keyed by flag; "" if it has none'),
  }),
  example: { cluster: 'demo', settings: { 'quota-backend-bytes': '' } },
  run: async ({ cluster, settings: asked }, context) => {
    const reasons: string[] = []
    for (const host of Object.values(clusterNamed(context.inventory, cluster).members)) {
      const read = await attempt(() => readConfigMap({ cluster, host }, context))
      if ('why' in read) reasons.push(read.why)
      else if (read.value) {
        const { valueOf } = read.value
        return { host, settings: mapValues(asked, (_, flag) => valueOf(flag)) }
      }
    }
    if (reasons.length > 0) throw new ActionError(`${reasons.join(' ')} ${nextStep}`)
    return { host: '', settings: {} }
  },
})

const onControlPlane: Precondition<OnHost> = {
  name: 'control-plane-manageable',
  requires: 'The host is part of the control plane.',
  inputs: ['cluster', 'host'],
  check: (asked, context) => isManageable(asked, context, 'exit 0'),
}

export const kubeadmSettingsSet = defineAction({
  name: 'kubeadm.settings.set',
  title: "write etcd's settings to kubeadm's configuration",
  doc: 'Writes settings to etcd.local.extraArgs in the ConfigMap kubeadm-config, so that `kubeadm upgrade` and `kubeadm join` keep them. Preserves the rest of the ConfigMap, and fails if it is modified meanwhile. Restarts nothing.',
  effect: 'change',
  needs: ['host'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: clusterInput,
    host: z.string().describe('A host whose API server is ready'),
    settings: settings.describe('The settings, keyed by flag; "" removes a setting'),
  }),
  output: z.strictObject({
    changed: z.boolean().describe('False if the ConfigMap already had the settings'),
  }),
  example: { cluster: 'demo', host: 'host-1', settings: { 'quota-backend-bytes': '8589934592' } },
  preconditions: [onControlPlane],
  run: async (asked, context) => {
    const found = await readConfigMap(asked, context)
    if (!found)
      throw new ActionError(`${asked.host} has no kubeadm configuration for the etcd of ${asked.cluster}.`)
    const text = found.textWith(asked.settings)
    if (text === undefined) return { changed: false }
    // With a resourceVersion, the API server rejects the patch if the ConfigMap has changed since it was read.
    const stdin = JSON.stringify({ metadata: found.metadata, data: { ClusterConfiguration: text } })
    const argv = componentArgv(folderOn(asked, context), script, ['patch'])
    await context.host(asked.host).job(jobKey(context), { argv, stdin }, { signal: context.signal })
    return { changed: true }
  },
})

const configMap = z.object({
  metadata: z.object({ resourceVersion: z.string() }),
  data: z.object({ ClusterConfiguration: z.string() }),
})

/** Returns undefined if there is no such ConfigMap, or if it describes another etcd on this host. */
async function readConfigMap(asked: OnHost, context: ActionContext) {
  const argv = componentArgv(folderOn(asked, context), script, ['read'])
  const lines = await readLines(context.host(asked.host), 'read kubeadm-config', { argv, prints: 'data' })
  if (lines.length === 0) return undefined
  const found = parsed(lines.join('\n'))
  const { dataDir } = layoutOn(clusterNamed(context.inventory, asked.cluster), asked.host)
  return found && normalize(`${found.dataDir}/`) === normalize(`${dataDir}/`) ? found : undefined
}

function parsed(json: string) {
  try {
    const { metadata, data } = configMap.parse(JSON.parse(json))
    const etcd = localEtcdIn(data.ClusterConfiguration)
    return etcd && { ...etcd, metadata }
  } catch (cause) {
    throw new ActionError('The ConfigMap kubeadm-config has no valid ClusterConfiguration.', { cause })
  }
}

const script = shellScript('kubernetes/kubeadm-config.sh')
