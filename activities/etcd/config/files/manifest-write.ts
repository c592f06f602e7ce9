import { createHash } from 'node:crypto'
import { shellScript } from '../../../common/shell-script.ts'
import { type EtcdHost, runScript } from '../../access/host/etcd-host.ts'

interface Written {
  readonly text: string
  /** The manifest text before the edit; `undefined` if there was no manifest. */
  readonly before: string | undefined
  /** Distinguishes between several copies of the previous manifest saved by the same run. */
  readonly of?: string
}

/**
 * Stages the manifest for etcd's next start and saves the previous one outside the kubelet's directory. Throws
 * `ActionError` if the manifest was modified in the meantime.
 */
export async function writeManifest(host: EtcdHost, { text, before, of }: Written): Promise<void> {
  if (text === before) return
  const seen = createHash('sha256')
    .update(before ?? '')
    .digest('hex')
  await runScript(host, manifestScripts.write, [...wordsFor(host, of), seen], { stdin: text })
}

/** Restores the manifest as it was before this run wrote it. Does nothing if this run did not write it. */
export const restoreManifest = (host: EtcdHost, of?: string) =>
  runScript(host, manifestScripts.restore, wordsFor(host, of))

const wordsFor = ({ layout, context: { run } }: EtcdHost, of?: string) => [
  'manifest',
  layout.config.path,
  of === undefined ? run.key : `${run.key}-${of}`,
]

export const manifestScripts = {
  write: shellScript('etcd/config/files/write-manifest.sh'),
  restore: shellScript('etcd/config/files/restore-manifest.sh'),
} as const
