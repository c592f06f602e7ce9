import { listed } from '../../../../dsl/util/near.ts'
import { problemsOf } from '../../../common/problems.ts'
import { compareVersions, hasFix, minorOf } from '../../access/client/versions.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { findRunningPatroni, readDeclared } from './patroni-servers.ts'

/** These releases need a login to list members and renew leases. Source: the release notes of Patroni 4.1.1. */
const needLogin = ['3.4.42', '3.5.28', '3.6.9']

/** The fix is in 3.3.9, 4.0.8 and 4.1.1. Source: the release notes of each, and `lease_keepalive` in patroni/dcs/etcd3.py. */
function canLogIn(version: string): boolean {
  const isFrom = (first: string) => compareVersions(version || '0.0.0', first) >= 0
  return isFrom('4.1.1') || (isFrom('4.0.8') && !isFrom('4.1.0')) || (isFrom('3.3.9') && !isFrom('4.0.0'))
}

interface PatroniUse {
  readonly to: string
  readonly usesAuth: boolean
  readonly servers: readonly { readonly name: string; readonly version: string }[]
  /** The evidence that Patroni uses the v2 API. */
  readonly onV2: readonly string[]
}

/** Returns the reasons why Patroni could not use another version of etcd. */
export function whyPatroniIsCutOff({ to, usesAuth, servers, onV2 }: PatroniUse): string[] {
  const old = servers.filter(({ version }) => !canLogIn(version))
  const needsLogin = usesAuth && hasFix(to, needLogin)
  return problemsOf(
    minorOf(to) >= 6 &&
      onV2.length > 0 &&
      `Patroni uses etcd's v2 API (${listed(onV2, 5)}), which etcd ${to} does not have. Change Patroni's configuration from etcd to etcd3 first.`,
    needsLogin &&
      old.length > 0 &&
      `With authentication, etcd ${to} needs Patroni 3.3.9, 4.0.8, 4.1.1 or a later release of those series. Upgrade Patroni on ${listed(
        old.map(({ name, version }) => `${name} (${version || 'unknown version'})`),
        10,
      )} first.`,
  )
}

/** Checks a version change. A fact that matters and cannot be read is a problem if the inventory declares Patroni. */
export async function checkPatroni(scope: ClusterScope, from: readonly string[], to: string) {
  const { context, cluster } = scope
  const { signal } = context
  const losesV2 = minorOf(to) >= 6 && from.some((version) => minorOf(version) < 6)
  const [{ endpoint, running, unknown }, declared] = await Promise.all([
    findRunningPatroni(scope),
    losesV2 ? readDeclared(scope) : [],
  ])
  const v2Keys =
    losesV2 && endpoint
      ? await context
          .cluster(cluster.name)
          .get(endpoint.host, `${endpoint.url}/v2/keys/service?recursive=true`, { signal })
          .catch(() => '')
      : ''
  const onV2 = problemsOf(
    declared.map(({ host, path, config }) => config?.section === 'etcd' && `${path} on ${host}`),
    v2Keys.includes('conn_url') && 'its keys are in the v2 store',
  )
  const servers = running.flatMap((one) => one.servers)
  const usesAuth = servers.length > 0 && (await endpoint?.usesAuth({ signal })) === true
  const isDeclared = (cluster.after.patroni ?? []).length > 0
  return {
    problems: problemsOf(
      whyPatroniIsCutOff({ to, usesAuth, servers, onV2 }),
      declared.map(({ why }) => why && `Could not check which API Patroni uses: ${why}`),
      isDeclared && unknown,
    ),
    warnings: problemsOf(!isDeclared && unknown),
  }
}
