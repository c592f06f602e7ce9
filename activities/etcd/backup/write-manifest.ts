import type { ActionContext } from '../../engine/action/action.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import type { BackupManifest } from './manifest.ts'
import type { BackupPlace } from './store.ts'

/** Writes the manifest beside a backup file and returns its path. Without a manifest, the file does not count as a backup. */
export async function writeManifest(
  context: ActionContext,
  { host, directory }: BackupPlace,
  manifest: BackupManifest,
): Promise<string> {
  const path = `${directory}/${manifest.file}.json`
  const stdin = `${JSON.stringify(manifest, undefined, 2)}\n`
  const argv = ['sh', '-c', script, 'manifest', path]
  await context.host(host).job(jobKey(context, 'manifest'), { argv, stdin }, { signal: context.signal })
  return path
}

const script = String.raw`
umask 077
cat >"$1.new" && { sync "$1.new" 2>/dev/null || sync; } && mv "$1.new" "$1"
`
