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
