import type { Membership } from './answers.ts'

/**
 * Fills in the names and client URLs that an answer lacks and another answer of the same cluster has. etcd 3.6 reads
 * them from the backend, where 3.4 never wrote them for a member that was added at run time. Such a member looks as if
 * it had never started, until it restarts. Source: `UnsafeLoad` in server/etcdserver/api/membership/cluster.go, 3.6.16.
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
