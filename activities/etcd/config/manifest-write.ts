import { createHash } from 'node:crypto'
import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { shellScript } from '../../common/shell-script.ts'

/** A host, and how etcd runs there. */
export interface PodHost {
  readonly host: string
  readonly layout: EtcdLayout
}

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
export async function writeManifest(
  context: ActionContext,
  place: PodHost,
  { text, before, of }: Written,
): Promise<void> {
  if (text === before) return
  const seen = createHash('sha256')
    .update(before ?? '')
    .digest('hex')
  await runScript(context, place, [manifestScripts.write, keptAs(context, of), seen], text)
}

/** Restores the manifest as it was before this run wrote it. Does nothing if this run did not write it. */
export function restoreManifest(context: ActionContext, place: PodHost, of?: string): Promise<void> {
  return runScript(context, place, [manifestScripts.restore, keptAs(context, of)])
}

const keptAs = ({ run }: ActionContext, of?: string): string =>
  of === undefined ? run.key : `${run.key}-${of}`

async function runScript(
  context: ActionContext,
  { host, layout: { config } }: PodHost,
  [script, ...words]: readonly [string, ...(readonly string[])],
  stdin?: string,
): Promise<void> {
  const argv = ['sh', '-c', script, 'manifest', config.path, ...words]
  const command = { argv, ...(stdin !== undefined && { stdin }) }
  await context.host(host).job(jobKey(context), command, { signal: context.signal })
}

export const manifestScripts = {
  write: shellScript('etcd/config/write-manifest.sh'),
  restore: shellScript('etcd/config/restore-manifest.sh'),
} as const
