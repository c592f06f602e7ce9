import { childOf, stringIn, type YamlNode } from '../../../../dsl/yaml/yaml-node.ts'
import { ActionError } from '../../../common/failure.ts'
import { startOfLine, newlineOf, nextLine } from '../formats/lines.ts'
import {
  changed,
  type SettingsEdit,
  flagOf,
  type SettingChanges,
  type SettingsText,
  type Slot,
  spliced,
} from '../formats/settings-text.ts'
import { isTlsPath } from './model-settings.ts'
import { movedPath } from './mounts.ts'
import { probeChanges } from './pod-probes.ts'
import { podIn, podMounts, podSettings, variablesIn, wordsIn } from './static-pod.ts'
import { flagsIn } from '../formats/flags.ts'

/**
 * Changes etcd's arguments in a static pod manifest. Everything else is preserved byte for byte, except the fields
 * that repeat an etcd address: the probes, and the annotation that kubeadm reads the client URL from.
 * Source: kubeadm, `EtcdAdvertiseClientUrlsAnnotationKey` in app/constants; app/phases/etcd/local.go, `GetEtcdPodSpec`.
 */
export function withPodSettings(text: string, changes: SettingChanges): string {
  const edited = changed(text, argumentsIn(text), inContainer(text, changes))
  return spliced(edited, [...annotationEdits(edited), ...probeEdits(text, edited)])
}

/** Returns the image of etcd's container. */
export function imageIn(text: string): string {
  const image = stringIn(podIn(text).container, 'image')
  if (image === undefined) throw new ActionError('The manifest does not specify an image for etcd.')
  return image
}

export function withImage(text: string, image: string): string {
  const node = childOf(podIn(text).container, 'image')
  return node === undefined || imageIn(text) === image ? text : spliced(text, [replaced(node, image)])
}

/** Copies the image from another manifest, because the manifest left on a spare may be for an older version. */
export const withImageOf = (text: string, model: string): string => withImage(text, imageIn(model))

const annotation = 'kubeadm.kubernetes.io/etcd.advertise-client-urls'

/** Finds etcd's arguments and variables. Each argument must be on its own line, as kubeadm writes them. */
function argumentsIn(text: string): SettingsText {
  const { container } = podIn(text)
  const words = wordsIn(container)
  const last = words.at(-1)?.node
  const bullet = last && text.slice(startOfLine(text, last.range.start), last.range.start)
  if (last === undefined || bullet === undefined || !/^\s*-\s+$/.test(bullet))
    throw new ActionError(
      'The etcd arguments cannot be edited in their current form. Put each argument on its own line, as kubeadm does.',
    )
  const end = nextLine(text, last.range.start)
  const newline = newlineOf(text)
  return {
    slots: [...variableSlots(container), ...flagSlots(text, container)],
    add: (missing) => {
      const lines = missing.map(([flag, value]) => `${bullet}${scalar(`--${flag}=${value}`)}${newline}`)
      const before = text[end - 1] === '\n' ? '' : newline
      return [{ start: end, end, text: `${before}${lines.join('')}` }]
    },
  }
}

function variableSlots(container: YamlNode): readonly Slot[] {
  return variablesIn(container).flatMap(({ node, name, value }) => {
    const flag = flagOf(name)
    const write = (to: string) => ({ ...spanOfNode(node), text: JSON.stringify(to) })
    // etcd ignores an empty variable.
    return flag === undefined ? [] : [{ flag, value, way: 'variable', open: false, write, drop: write('') }]
  })
}

function flagSlots(text: string, container: YamlNode): readonly Slot[] {
  return flagsIn(wordsIn(container)).map(({ flag, value, word, own = word }) => {
    const [start, end] = [word.node.range.start, own.node.range.end]
    const write = (to: string) => ({ start, end, text: scalar(`--${flag}=${to}`) })
    const drop = { start: startOfLine(text, start), end: nextLine(text, end), text: '' }
    return { flag, value, way: 'flag', open: false, write, drop }
  })
}

const spanOfNode = ({ range }: YamlNode) => ({ start: range.start, end: range.end })

/** Formats a string as a YAML scalar, quoting it only if necessary. */
function scalar(value: string): string {
  return /^(?:--|[A-Za-z/]|\d+\.\d+\.\d)/.test(value) && !/: |\s#|[\n\t]|[:\s]$/.test(value)
    ? value
    : JSON.stringify(value)
}

const replaced = (node: YamlNode, value: string): SettingsEdit => ({
  ...spanOfNode(node),
  text: scalar(value),
})

/** Converts host paths to container paths. Throws `ActionError` if the pod does not mount one of them. */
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

/** Updates the client URL annotation, where kubeadm expects a single URL. */
function annotationEdits(text: string): readonly SettingsEdit[] {
  const { root } = podIn(text)
  const node = childOf(childOf(childOf(root, 'metadata'), 'annotations'), annotation)
  const [url] = podSettings(text).get('advertise-client-urls')?.value.split(',') ?? []
  return node?.kind !== 'scalar' || url === undefined || node.value === url ? [] : [replaced(node, url)]
}

/** Updates the probes to match the listeners they target. */
function probeEdits(before: string, text: string): readonly SettingsEdit[] {
  return probeChanges(podIn(text).container, podSettings(before), podSettings(text)).map(({ node, value }) =>
    typeof value === 'number' ? { ...spanOfNode(node), text: String(value) } : replaced(node, value),
  )
}
