import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { type Answer, no, unknown, yes } from '../../common/answer.ts'
import { attempt } from '../../common/failure.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { naming, readConfig } from './config-file.ts'
import { podMounts, podSettings } from './static-pod.ts'

/** Answers whether a static pod keeps its data where the inventory says. Yes for a host without such a pod. */
export async function podKeepsDataInPlace(host: RemoteHost, layout: EtcdLayout): Promise<Answer> {
  if (layout.config.format !== 'manifest') return yes
  const judged = await attempt(async () => {
    const text = await readConfig(host, layout)
    return text === undefined ? yes : naming(host, layout, () => judgePodData(text, host.name, layout))
  })
  return 'value' in judged ? judged.value : unknown(judged.why)
}

/** Compares the data directory in a manifest with that of the inventory. Pure. */
export function judgePodData(
  manifest: string,
  host: string,
  { dataDir, config }: Pick<EtcdLayout, 'dataDir' | 'config'>,
): Answer {
  const path = withoutSlash(podSettings(manifest).get('data-dir')?.value ?? '')
  const isMounted = podMounts(manifest).some(([onHost]) => `${path}/`.startsWith(`${withoutSlash(onHost)}/`))
  if (path === '' || !isMounted)
    return no(
      `${config.path} on ${host} keeps the data of etcd on no hostPath volume, so it is lost when the pod stops. Take a backup, then mount ${dataDir} at the pod's data-dir.`,
    )
  return path === dataDir
    ? yes
    : no(
        `${config.path} on ${host} keeps the data of etcd in ${path}, and the inventory says ${dataDir}. If the manifest is right, write \`etcd: { dataDir: ${path} }\` under that host in the inventory.`,
      )
}

const withoutSlash = (path: string): string => path.replace(/\/+$/, '')
