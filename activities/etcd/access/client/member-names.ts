import type { Membership } from './answers.ts'

/**
 * Fills in names and client URLs missing from one response, using other responses from the same cluster. etcd 3.6
 * reads these fields from the backend, but 3.4 never wrote them there for a member added at runtime. Until that member
 * restarts, it appears never to have started.
 * Source: `UnsafeLoad` in server/etcdserver/api/membership/cluster.go, 3.6.16.
 */
export function withKnownNames<T extends { readonly membership?: Membership }>(answers: readonly T[]): T[] {
  const named = new Map(
    answers.flatMap(({ membership }) =>
      (membership?.members ?? [])
        .filter(({ name }) => name !== '')
        .map(({ id, name, clientUrls }) => [`${membership?.clusterId}/${id}`, { name, clientUrls }] as const),
    ),
  )
  const completed = ({ members, ...rest }: Membership): Membership => ({
    ...rest,
    members: members.map((member) =>
      member.name === '' ? { ...member, ...named.get(`${rest.clusterId}/${member.id}`) } : member,
    ),
  })
  return answers.map((answer) =>
    answer.membership ? { ...answer, membership: completed(answer.membership) } : answer,
  )
}

/**
 * Gives members the names that their endpoints have in the inventory. k3s and RKE2 add a new suffix to the name whenever
 * a member rejoins (k3s, `setName` in pkg/etcd/etcd.go), and a Service leads to any member.
 */
export function withInventoryNames<T extends { readonly member: string; readonly membership?: Membership }>(
  answers: readonly T[],
): T[] {
  const renamed = ({ members, ...rest }: Membership): Membership => ({
    ...rest,
    members: members.map((entry) => {
      const { member: name = entry.name } =
        answers.find((one) => one.membership?.answeredBy === entry.id) ?? {}
      const isTaken =
        members.some((one) => one.name === name) || answers.some((one) => one.member === entry.name)
      return isTaken ? entry : { ...entry, name }
    }),
  })
  return answers.map((one) => (one.membership ? { ...one, membership: renamed(one.membership) } : one))
}
