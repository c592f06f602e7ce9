import { readYaml } from '../../../../dsl/yaml/read-yaml.ts'
import { childOf, itemsOf, stringIn, type YamlNode } from '../../../../dsl/yaml/yaml-node.ts'
import { ActionError } from '../../../common/failure.ts'
import { movedPath } from './mounts.ts'
import { startedWith } from './running-etcd.ts'
import type { FoundSettings } from '../formats/settings-text.ts'

/** Parses a manifest and finds the container that runs etcd. Throws `ActionError` if there is none. */
export function podIn(text: string) {
  const yaml = readYaml('manifest', text)
  const root = yaml.ok ? yaml.value.root : undefined
  const spec = childOf(root, 'spec')
  const container = itemsOf(childOf(spec, 'containers')).find((each) =>
    /(^|\/)etcd$/.test(wordsIn(each)[0]?.text ?? ''),
  )
  if (container === undefined)
    throw new ActionError(
      'This Kubernetes manifest has no container that runs etcd. Point the inventory at the manifest that does.',
    )
  return { root, spec, container }
}

/** Returns the command of a container with its arguments. */
export function wordsIn(container: YamlNode) {
  const nodes = ['command', 'args'].flatMap((key) => itemsOf(childOf(container, key)))
  return nodes.flatMap((node) => (node.kind === 'scalar' ? [{ node, text: String(node.value ?? '') }] : []))
}

/** Returns the container's environment variables that have a literal value in the manifest. */
export function variablesIn(container: YamlNode) {
  return itemsOf(childOf(container, 'env')).flatMap((item) => {
    const node = childOf(item, 'value')
    return node?.kind === 'scalar'
      ? [{ node, name: stringIn(item, 'name') ?? '', value: String(node.value ?? '') }]
      : []
  })
}

/**
 * Reads etcd's settings from a pod manifest, such as kubeadm's `etcd.yaml`, converting paths to host paths. Throws
 * `ActionError` if the pod has no container that runs etcd.
 */
export function podSettings(text: string): FoundSettings {
  const { container } = podIn(text)
  const [, ...words] = wordsIn(container).map((word) => word.text)
  const variables = variablesIn(container).map(({ name, value }) => `${name}=${value}`)
  return onHost(startedWith(words, variables), text)
}

/**
 * Converts the settings of a pod's running etcd the same way as `podSettings`, so that the two can be compared. The
 * data directories are omitted, because the running container's mounts may differ from the manifest's.
 */
export function withHostPaths(running: FoundSettings, manifest: string | undefined): FoundSettings {
  if (manifest === undefined) return running
  return onHost(new Map([...running].filter(([flag]) => !/^(data|wal)-dir$/.test(flag))), manifest)
}

function onHost(settings: FoundSettings, manifest: string): FoundSettings {
  const mounts = podMounts(manifest).map(([host, seen]) => [seen, host] as const)
  return new Map(
    [...settings].map(([flag, each]) => [flag, { ...each, value: movedPath(mounts, each.value) }]),
  )
}

/** Returns the host directories that the pod mounts, each with its path in the container. */
export function podMounts(text: string): readonly (readonly [onHost: string, seen: string])[] {
  const { spec, container } = podIn(text)
  return itemsOf(childOf(container, 'volumeMounts')).flatMap((mount) => {
    const volume = itemsOf(childOf(spec, 'volumes')).find(
      (each) => stringIn(each, 'name') === stringIn(mount, 'name'),
    )
    const [path, seen] = [stringIn(childOf(volume, 'hostPath'), 'path'), stringIn(mount, 'mountPath')]
    return path === undefined || seen === undefined ? [] : [[path, seen] as const]
  })
}
