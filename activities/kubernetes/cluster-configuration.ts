import { parseDocument } from 'yaml'
import { z } from 'zod'

/**
 * Reads and edits etcd's settings in kubeadm's ClusterConfiguration. `extraArgs` is a map up to v1beta3, and a list
 * since v1beta4, in which a later entry wins. Source: Kubernetes documentation, "kubeadm Configuration (v1beta4)".
 */

/** Settings by flag. "" means that the flag is not set. */
type ExtraArgs = Readonly<Record<string, string>>

const schema = z.object({
  apiVersion: z.string(),
  etcd: z
    .object({
      local: z
        .object({
          dataDir: z.string().default('/var/lib/etcd'),
          extraArgs: z
            .union([
              z.array(z.object({ name: z.string(), value: z.string() })),
              z.record(z.string(), z.string()),
            ])
            .nullish(),
        })
        .nullish(),
    })
    .nullish(),
})

/** Returns undefined if kubeadm runs no etcd. Throws if the text is not a ClusterConfiguration. */
export function localEtcdIn(text: string) {
  // kubeadm reads YAML 1.1, in which a bare `off` is false.
  const document = parseDocument(text, { version: '1.1' })
  const { apiVersion, etcd } = schema.parse(document.toJS())
  if (!etcd?.local) return undefined
  const given = etcd.local.extraArgs ?? []
  const present = Array.isArray(given)
    ? given
    : Object.entries(given).map(([name, value]) => ({ name, value }))
  const valueOf = (flag: string): string => present.findLast(({ name }) => name === flag)?.value ?? ''
  return {
    dataDir: etcd.local.dataDir,
    valueOf,
    /** Returns the configuration with these settings, or undefined if it already has them. */
    textWith(settings: ExtraArgs): string | undefined {
      const changes = Object.entries(settings).filter(([flag, value]) => valueOf(flag) !== value)
      if (changes.length === 0) return undefined
      const list = [
        ...present.filter(({ name }) => !changes.some(([flag]) => flag === name)),
        ...changes.flatMap(([name, value]) => (value === '' ? [] : { name, value })),
      ]
      const isMap = /\/v1beta[123]$/.test(apiVersion)
      const extraArgs = isMap ? Object.fromEntries(list.map(({ name, value }) => [name, value])) : list
      const edited = document.clone()
      edited.setIn(['etcd', 'local', 'extraArgs'], edited.createNode(extraArgs))
      return edited.toString({ lineWidth: 0 })
    },
  }
}
