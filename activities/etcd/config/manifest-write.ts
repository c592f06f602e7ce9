import { createHash } from 'node:crypto'
import { shellScript } from '../../common/shell-script.ts'
import { type EtcdHost, runScript } from '../host/etcd-host.ts'

interface Written {
  readonly text: string
  /** The text that the new one was made from; `undefined` if there was no manifest. */
  readonly before: string | undefined
  /** Distinguishes the copies of the former manifest that one run keeps. */
  readonly of?: string
}

/**
 * Makes a text the manifest from which etcd starts next. Keeps the former one outside of the kubelet's folder. Throws
 * `ActionError` if somebody changed the manifest meanwhile.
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
  write: shellScript('etcd/config/write-manifest.sh'),
  restore: shellScript('etcd/config/restore-manifest.sh'),
} as const
