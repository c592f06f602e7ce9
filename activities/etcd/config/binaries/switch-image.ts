import { dirname } from 'node:path/posix'
import { type Answer, no } from '../../../common/answer.ts'
import { ActionError } from '../../../common/failure.ts'
import { compareVersions } from '../../access/client/versions.ts'
import { readConfig } from '../files/config-file.ts'
import { keptManifest } from '../files/manifest-place.ts'
import { restoreManifest, writeManifest } from '../files/manifest-write.ts'
import { imageIn, withImage } from '../files/pod-edit.ts'
import { hasRoom } from '../../../host/inspect/room.ts'
import { versionOfImage, whyNoVersion } from './image-name.ts'
import { readImage } from './pod-image.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'

/** Checks whether the manifest on a host can be switched to another version's image. */
export async function canSwitchImage({ remote: host, layout }: EtcdHost, version: string): Promise<Answer> {
  const { path } = layout.config
  const text = await readConfig(host, layout)
  if (text === undefined) return no(`Manifest ${path} not found on ${host.name}.`)
  const image = imageIn(text)
  if (versionOfImage(image) === undefined) return no(whyNoVersion(image))
  // Source: etcd, CHANGELOG-3.5.md, v3.5.11.
  if (compareVersions(version, '3.5.11') < 0 && /^\s*path: *["']?\/(livez|readyz)/m.test(text))
    return no(
      `The probes in ${path} on ${host.name} use /livez or /readyz, which were added in etcd 3.5.11, so the kubelet would keep killing etcd ${version}. Choose a later patch release.`,
    )
  return hasRoom(host, [
    { directory: dirname(keptManifest(path)), what: 'the new manifest', bytes: 3 * text.length },
  ])
}

/** Sets the image in the manifest that etcd will next start from. Returns the previous version. */
export async function switchImage(host: EtcdHost, version: string): Promise<string> {
  const { name, remote, layout } = host
  const text = await readConfig(remote, layout)
  if (text === undefined)
    throw new ActionError(`The manifest ${layout.config.path} on ${name} no longer exists.`)
  const present = imageIn(text)
  const changed = withImage(text, await readImage(remote, present, version))
  await writeManifest(host, { text: changed, before: text, of: 'image' })
  return versionOfImage(present) ?? ''
}

/**
 * Restores the manifest as it was before `switchImage`. Returns the etcd version in that manifest, or "" if unknown.
 */
export async function restoreImage(host: EtcdHost): Promise<string> {
  await restoreManifest(host, 'image')
  const text = await readConfig(host.remote, host.layout)
  return text === undefined ? '' : (versionOfImage(imageIn(text)) ?? '')
}
