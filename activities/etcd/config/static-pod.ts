import { z } from 'zod'
import { readYaml } from '../../../dsl/yaml/read-yaml.ts'
import { toJson } from '../../../dsl/yaml/yaml-node.ts'
import { ActionError } from '../../common/failure.ts'
import { movedPath } from './mounts.ts'
import { startedWith } from './running-etcd.ts'
import type { Found } from '../settings/settings-text.ts'

const hostPath = z.object({ name: z.string(), hostPath: z.object({ path: z.string() }) })
const container = z.object({
  command: z.array(z.string()).default([]),
  args: z.array(z.string()).default([]),
  env: z.array(z.object({ name: z.string(), value: z.string().default('') })).default([]),
  volumeMounts: z.array(z.object({ name: z.string(), mountPath: z.string() })).default([]),
})
const pod = z.object({
  spec: z.object({ containers: z.array(container), volumes: z.array(z.unknown()).default([]) }),
})
type Container = z.output<typeof container>

/**
 * Reads the settings of etcd from the manifest of a pod, such as kubeadm's `etcd.yaml`. Converts paths to those on the
 * host. Throws `ActionError` if the pod has no container that runs etcd.
 */
export function podSettings(text: string): ReadonlyMap<string, Found> {
  const { found, volumes } = podIn(text)
  const [, ...words] = [...found.command, ...found.args]
  const settings = startedWith(
    words,
    found.env.map(({ name, value }) => `${name}=${value}`),
  )
  return moved(settings, mountsOf(found, volumes))
}

/**
 * Converts the settings of a pod's running etcd as `podSettings` converts those of its manifest, so that they compare.
 * The data directories are left out: the manifest's mounts do not prove which ones the running container has.
 */
export function withHostPaths(
  running: ReadonlyMap<string, Found>,
  manifest: string | undefined,
): ReadonlyMap<string, Found> {
  if (manifest === undefined) return running
  const { found, volumes } = podIn(manifest)
  const settings = new Map([...running].filter(([flag]) => !/^(data|wal)-dir$/.test(flag)))
  return moved(settings, mountsOf(found, volumes))
}

const moved = (settings: ReadonlyMap<string, Found>, mounts: ReturnType<typeof mountsOf>) =>
  new Map([...settings].map(([flag, each]) => [flag, { ...each, value: movedPath(mounts, each.value) }]))

function podIn(text: string) {
  const yaml = readYaml('manifest', text)
  const parsed = pod.safeParse(yaml.ok ? toJson(yaml.value.root) : undefined)
  const found = parsed.data?.spec.containers.find((each) => programOf(each) === 'etcd')
  if (parsed.data === undefined || found === undefined)
    throw new ActionError(
      'It is a Kubernetes manifest, and no container in it runs etcd. Name the manifest that runs etcd in the inventory.',
    )
  return { found, volumes: parsed.data.spec.volumes }
}

/** Returns the directories of the host that the pod mounts, each with its path in the container. */
export function podMounts(text: string): readonly (readonly [onHost: string, seen: string])[] {
  const { found, volumes } = podIn(text)
  return mountsOf(found, volumes).map(([seen, onHost]) => [onHost, seen])
}

const programOf = ({ command, args }: Container): string | undefined =>
  [...command, ...args][0]?.split('/').at(-1)

/** Returns pairs of a directory in the container and the directory of the host that is mounted there. */
function mountsOf({ volumeMounts }: Container, volumes: readonly unknown[]) {
  const onHost = new Map(
    volumes.flatMap((volume) => {
      const { data } = hostPath.safeParse(volume)
      return data ? [[data.name, data.hostPath.path]] : []
    }),
  )
  return volumeMounts.flatMap(({ name, mountPath }) => {
    const path = onHost.get(name)
    return path === undefined ? [] : [[mountPath, path] as const]
  })
}
