import { type Answer, no, unknown, yes } from '../../../common/answer.ts'
import { attempt } from '../../../common/failure.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { naming, readConfig } from './config-file.ts'
import { podMounts, podSettings } from './static-pod.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/**
 * Checks that a static pod stores its data in the directory specified in the inventory. Passes if the host has no
 * static pod.
 */
export async function checkPodDataDir(host: RemoteHost, layout: EtcdLayout): Promise<Answer> {
  if (layout.config.format !== 'manifest') return yes
  const judged = await attempt(async () => {
    const text = await readConfig(host, layout)
    return text === undefined ? yes : naming(host, layout, () => judgePodData(text, host.name, layout))
  })
  return 'value' in judged ? judged.value : unknown(judged.why)
}

/** Compares a manifest's data directory with the inventory's. */
export function judgePodData(
  manifest: string,
  host: string,
  { dataDir, config }: Pick<EtcdLayout, 'dataDir' | 'config'>,
): Answer {
  const path = withoutSlash(podSettings(manifest).get('data-dir')?.value ?? '')
  const isMounted = podMounts(manifest).some(([onHost]) => `${path}/`.startsWith(`${withoutSlash(onHost)}/`))
  if (path === '' || !isMounted)
    return no(
      `${config.path} on ${host} does not store etcd's data on a hostPath volume, so the data will be lost when the pod stops. Take a backup, then mount ${dataDir} at the pod's data-dir.`,
    )
  return path === dataDir
    ? yes
    : no(
        `${config.path} on ${host} stores etcd's data in ${path}, but the inventory specifies ${dataDir}. If the manifest is correct, add \`etcd: { dataDir: ${path} }\` under that host in the inventory.`,
      )
}

const withoutSlash = (path: string): string => path.replace(/\/+$/, '')
