import { judgeHashes, type MemberHash } from '../../access/client/compare-hashes.ts'
import { formatHashes } from '../../quorum/status/judge-data.ts'
import { ActionError } from '../../../common/failure.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { hashDatabase } from '../../access/database/read-database.ts'
import type { HostView } from './survey-view.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'

/**
 * Compares the hashes of all readable databases at the latest revision they have in common. `differ` is a sentence that
 * lists the differing members, or "". `unknown` has the reasons why the databases could not be compared.
 */
export async function compareCopies({ context, cluster }: ClusterScope, hosts: readonly HostView[]) {
  const readable = hosts.filter(({ readable: can, member }) => can && member !== '')
  if (readable.length < 2) return { differ: '', unknown: [] }
  const revision = Math.min(...readable.map((view) => view.revision))
  try {
    const hashes = await Promise.all(
      readable.map(async ({ host, member, path, etcdVersion }): Promise<MemberHash> => {
        const stopped = { host: context.host(host), layout: layoutOn(cluster, host), path }
        return { ...(await hashDatabase(stopped, revision)), member, version: etcdVersion }
      }),
    )
    const verdict = judgeHashes(revision, hashes)
    if (verdict.outcome === 'unknown') return { differ: '', unknown: [`${notCompared}: ${verdict.why}.`] }
    const differ = `The remaining members have different data: ${formatHashes(verdict)}.`
    return { differ: verdict.outcome === 'different' ? differ : '', unknown: [] }
  } catch (error) {
    if (!(error instanceof ActionError)) throw error
    return { differ: '', unknown: [`${notCompared}: ${error.message}`] }
  }
}

const notCompared = 'Could not compare the data of the remaining members'
