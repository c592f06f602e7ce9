import { readYaml } from '../../../dsl/yaml/read-yaml.ts'
import {
  childOf,
  itemsOf,
  nodeAt,
  type ScalarNode,
  stringIn,
  type YamlNode,
} from '../../../dsl/yaml/yaml-node.ts'
import { ActionError } from '../../common/failure.ts'
import { isBoolean } from '../settings/flag-kinds.ts'
import { lineStart, newlineOf, nextLine } from '../settings/lines.ts'
import {
  changed,
  type SettingsEdit,
  flagOf,
  type SettingChanges,
  type SettingsText,
  type Slot,
  spliced,
} from '../settings/settings-text.ts'
import { isTlsPath } from './model-settings.ts'
import { movedPath } from './mounts.ts'
import { probeChanges } from './pod-probes.ts'
import { podMounts, podSettings } from './static-pod.ts'

/**
 * Changes the arguments of etcd in the manifest of a static pod. Everything else stays byte for byte, except what repeats
 * an address of etcd: the probes, and the annotation in which kubeadm looks for the client URL.
 * Source: kubeadm, `EtcdAdvertiseClientUrlsAnnotationKey` in app/constants; app/phases/etcd/local.go, `GetEtcdPodSpec`.
 */
export function withPodSettings(text: string, changes: SettingChanges): string {
  const edited = changed(text, argumentsIn(text), inContainer(text, changes))
  return spliced(edited, [...annotationEdits(edited), ...probeEdits(text, edited)])
}

/** Returns the image of etcd's container. */
export function imageIn(text: string): string {
  const image = stringIn(etcdIn(text), 'image')
  if (image === undefined) throw new ActionError('The manifest names no image for etcd.')
  return image
}

export function withImage(text: string, image: string): string {
  const node = childOf(etcdIn(text), 'image')
  return node === undefined || imageIn(text) === image ? text : spliced(text, [replaced(node, image)])
}

/** Gives a manifest the image of another one. The manifest that a spare has kept may be of an older version. */
export const withImageOf = (text: string, model: string): string => withImage(text, imageIn(model))

const annotation = 'kubeadm.kubernetes.io/etcd.advertise-client-urls'

function rootOf(text: string): YamlNode | undefined {
  const yaml = readYaml('manifest', text)
  return yaml.ok ? yaml.value.root : undefined
}

/** Returns the container that runs etcd. */
function etcdIn(text: string): YamlNode | undefined {
  const root = rootOf(text)
  const containers = root && itemsOf(nodeAt(root, ['spec', 'containers']))
  return containers?.find((each) => /^(?:.*\/)?etcd$/.test(wordsIn(each)[0]?.text ?? ''))
}

interface Word {
  readonly text: string
  readonly node: ScalarNode
}

function wordsIn(container: YamlNode | undefined): readonly Word[] {
  return ['command', 'args'].flatMap((key) =>
    itemsOf(childOf(container, key)).flatMap((node) =>
      node.kind === 'scalar' ? [{ node, text: String(node.value ?? '') }] : [],
    ),
  )
}

/** Finds the arguments and variables of etcd. Each argument must have a line of its own, as kubeadm writes them. */
function argumentsIn(text: string): SettingsText {
  const container = etcdIn(text)
  const words = wordsIn(container)
  const last = words.at(-1)?.node
  const bullet = last && text.slice(lineStart(text, last.range.start), last.range.start)
  if (last === undefined || bullet === undefined || !/^\s*-\s+$/.test(bullet))
    throw new ActionError(
      'The arguments of etcd cannot be changed in this layout. Write each on a line of its own, as kubeadm does.',
    )
  const end = nextLine(text, last.range.start)
  const newline = newlineOf(text)
  return {
    slots: [...variableSlots(container), ...flagSlots(text, words)],
    add: (missing) => {
      const lines = missing.map(([flag, value]) => `${bullet}${scalar(`--${flag}=${value}`)}${newline}`)
      const before = text[end - 1] === '\n' ? '' : newline
      return [{ start: end, end, text: `${before}${lines.join('')}` }]
    },
  }
}

function variableSlots(container: YamlNode | undefined): readonly Slot[] {
  return itemsOf(childOf(container, 'env')).flatMap((item) => {
    const flag = flagOf(stringIn(item, 'name') ?? '')
    const node = childOf(item, 'value')
    if (flag === undefined || node?.kind !== 'scalar') return []
    const write = (value: string) => ({ ...placeOf(node), text: JSON.stringify(value) })
    const value = String(node.value ?? '')
    // etcd ignores an empty variable.
    return [{ flag, value, way: 'variable', open: false, write, drop: write('') }]
  })
}

const isFlag = (word: string | undefined): boolean => /^--?[a-z]/.test(word ?? '')

function flagSlots(text: string, words: readonly Word[]): readonly Slot[] {
  return words.flatMap((word, index): readonly Slot[] => {
    const [, flag, value] = /^--?([a-z][a-z0-9-]*)(?:=([\s\S]*))?$/.exec(word.text) ?? []
    if (flag === undefined) return []
    const next = words[index + 1]
    const own = value === undefined && next && !isFlag(next.text) && !isBoolean(flag) ? next : undefined
    const [start, end] = [word.node.range.start, placeOf((own ?? word).node).end]
    return [
      {
        flag,
        way: 'flag',
        value: own?.text ?? value ?? 'true',
        open: false,
        write: (to) => ({ start, end, text: scalar(`--${flag}=${to}`) }),
        drop: { start: lineStart(text, start), end: nextLine(text, end), text: '' },
      },
    ]
  })
}

const placeOf = ({ range }: YamlNode) => ({ start: range.start, end: range.end })

/** Writes a string as YAML, without quotes where the plain text means the same. */
function scalar(value: string): string {
  return /^(?:--|[A-Za-z/]|\d+\.\d+\.\d)/.test(value) && !/: |\s#|[\n\t]|[:\s]$/.test(value)
    ? value
    : JSON.stringify(value)
}

const replaced = (node: YamlNode, value: string): SettingsEdit => ({ ...placeOf(node), text: scalar(value) })

/** Converts paths of the host to those in the container. Throws `ActionError` if the pod does not mount one. */
function inContainer(text: string, changes: SettingChanges): SettingChanges {
  const mounts = podMounts(text)
  const now = podSettings(text)
  return Object.fromEntries(
    Object.entries(changes).map(([flag, value]) => {
      if (value === null || !value.startsWith('/') || value === now.get(flag)?.value)
        return [flag, value === null ? null : movedPath(mounts, value)]
      const isMounted = mounts.some(([onHost]) => value === onHost || value.startsWith(`${onHost}/`))
      if (!isMounted && (isTlsPath(flag) || flag === 'data-dir' || flag === 'wal-dir'))
        throw new ActionError(
          `The pod does not mount ${value}, which ${flag} needs. Add a hostPath volume for it to the manifest, or use a directory that the pod mounts (${mounts.map(([onHost]) => onHost).join(', ')}).`,
        )
      return [flag, movedPath(mounts, value)]
    }),
  )
}

/** kubeadm expects one URL there. */
function annotationEdits(text: string): readonly SettingsEdit[] {
  const root = rootOf(text)
  const node = childOf(childOf(childOf(root, 'metadata'), 'annotations'), annotation)
  const [url] = podSettings(text).get('advertise-client-urls')?.value.split(',') ?? []
  return node?.kind !== 'scalar' || url === undefined || node.value === url ? [] : [replaced(node, url)]
}

/** Lets the probes follow the listener that they ask. */
function probeEdits(before: string, text: string): readonly SettingsEdit[] {
  return probeChanges(etcdIn(text), podSettings(before), podSettings(text)).map(({ node, value }) =>
    typeof value === 'number' ? { ...placeOf(node), text: String(value) } : replaced(node, value),
  )
}
