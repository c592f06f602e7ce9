import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { judgeHashes, type MemberHash } from '../client/compare-hashes.ts'
import { formatHashes } from '../inspect/judge-data.ts'
import { ActionError } from '../../common/failure.ts'
import { layoutOn } from '../client/look-up.ts'
import { hashDatabase } from '../restore/read-database.ts'
import type { HostView } from '../restore/survey-view.ts'

/** The result of comparing the databases of stopped members. */
export interface Compared {
  /** A sentence that lists the differing members; "" if no difference was found. */
  readonly differ: string
  /** Reasons why the databases could not be compared. */
  readonly unknown: readonly string[]
}

/** Compares the hashes of all readable databases at the latest revision they have in common. */
export async function compareCopies(
  context: ActionContext,
  cluster: Cluster,
  hosts: readonly HostView[],
): Promise<Compared> {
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
