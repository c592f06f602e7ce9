import { authState, byLatestAuth, readAuthState } from '../../access/database/auth-state.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { clusterOn } from '../../diagnosis/rules/standing.ts'
import type { Surroundings } from './standing.ts'
import type { RecoverySurvey } from './survey-view.ts'

/** Finds the cluster's last authentication settings. The members' files have them even without quorum or a login. */
export async function findAuth(
  { context, cluster }: ClusterScope,
  { seen, found, clusterId }: Surroundings,
): Promise<RecoverySurvey['auth']> {
  const read = seen.hosts
    .filter(({ reachable, data }) => reachable && data === 'there')
    .filter((one) => clusterOn(one) === clusterId || (one.member !== '' && (one.status ?? !clusterOn(one))))
    .map(async ({ host, path }) => {
      const state = await readAuthState(context.host(host), `${path}/member/snap/db`)
      return state ? { ...state, place: host } : []
    })
  const [backup] = found.backups
    .flatMap(({ host, path, manifest }) =>
      manifest.auth && manifest.clusterId === clusterId
        ? { ...authState.parse(manifest.auth), place: `${host}:${path}` }
        : [],
    )
    .toSorted(byLatestAuth)
  return { members: (await Promise.all(read)).flat(), backup, login: cluster.auth?.user }
}
