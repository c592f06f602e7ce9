import { clusterNamed } from '../../../common/look-up.ts'
import type { Environment } from '../../../engine/action/environment.ts'

/** The route that this machine uses to reach a member. */
export type MemberRoute = Awaited<ReturnType<typeof findRoutes>>[number]

/** Returns the route used by the most recent call to each member; `none` if it made no connection. */
export async function findRoutes(environment: Environment, name: string) {
  const cluster = clusterNamed(await environment.inventory(), name)
  const etcd = environment.etcd.cluster(cluster)
  return Object.entries(cluster.members).map(([member, host]) => {
    const endpoint = etcd.endpoint(host)
    return { cluster: name, member, host, url: endpoint.url, route: endpoint.route() ?? 'none' } as const
  })
}

const phrases = {
  direct: 'reached directly',
  forwarding: 'reached through SSH (TCP forwarding)',
  relay: 'reached through SSH (using a relay command, because sshd does not allow forwarding)',
  none: 'not reached',
}

/** Returns one sentence for each route in each cluster. */
export function describeRoutes(routes: readonly MemberRoute[]): readonly string[] {
  return [...new Set(routes.map(({ cluster }) => cluster))].flatMap((cluster) =>
    Object.entries(phrases).flatMap(([route, phrase]) => {
      const members = routes.filter((each) => each.cluster === cluster && each.route === route)
      const names = members.map(({ member }) => member).join(', ')
      return members.length === 0
        ? []
        : [`${cluster}: ${names} ${members.length === 1 ? 'is' : 'are'} ${phrase}.`]
    }),
  )
}
