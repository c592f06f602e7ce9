import type { RunIdentity } from '../../../../workflows/contract/ports.ts'
import { readTextOnHost } from '../../../host/inspect/text-on-host.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'

/**
 * A marker file in a data directory that a run restored. Its first line is the run key. etcd ignores the file. The
 * restore also generates new member and cluster IDs, so no other data directory can have the same IDs.
 */
export const madeByFile = 'member/quorate-run'

/** Returns true if the run restored the data directory. */
export async function isMadeBy(
  host: RemoteHost,
  dataDir: string,
  run: Pick<RunIdentity, 'key'>,
): Promise<boolean> {
  const text = await readTextOnHost(host, `${dataDir}/${madeByFile}`)
  return text?.split('\n')[0] === run.key
}
