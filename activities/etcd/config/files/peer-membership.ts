import { z } from 'zod'
import { tryParseJson } from '../../../common/as-json.ts'
import { attempt } from '../../../common/failure.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import type { EtcdMember } from '../../access/client/answers.ts'
import { readSettings } from './settings-on-host.ts'
import { type EtcdLayout, peerUrl } from '../../../../dsl/etcd/layout.ts'

export type PeerMember = Pick<EtcdMember, 'name' | 'peerUrls' | 'clientUrls' | 'isLearner'>

/**
 * Queries a member's peer port for the membership, using curl on its host. A member that was started without quorum
 * responds only on that port. Returns `undefined` if it does not respond.
 * Source: etcd 3.4 to 3.7, `membersPath` in etcdserver/api/etcdhttp/peer.go.
 */
export async function readPeerMembership(
  host: RemoteHost,
  layout: EtcdLayout,
): Promise<readonly PeerMember[] | undefined> {
  const asked = await attempt(async () => {
    const settings = await readSettings(host, layout)
    const options = Object.entries({ cacert: 'trusted-ca-file', cert: 'cert-file', key: 'key-file' })
    const tls = options.flatMap(([option, flag]) => {
      const path = settings?.get(`peer-${flag}`)
      return path === undefined ? [] : [`--${option}`, path]
    })
    const [url = peerUrl(layout)] = settings?.get('initial-advertise-peer-urls')?.split(',') ?? []
    const curl = ['curl', '--http1.1', '--silent', '--noproxy', '*', '--max-time', '5']
    return host.exec({ reads: true, privileged: true, argv: [...curl, ...tls, '--url', `${url}/members`] })
  })
  return 'value' in asked ? parsePeerMembers(asked.value.stdout) : undefined
}

/** Parses the `/members` response. Source: etcd 3.4 to 3.7, the JSON names of `membership.Member`. */
export function parsePeerMembers(text: string): readonly PeerMember[] | undefined {
  const members = answer.safeParse(tryParseJson(text)).data
  return members?.map(({ peerURLs, clientURLs, ...member }) => ({
    ...member,
    peerUrls: peerURLs,
    clientUrls: clientURLs ?? [],
  }))
}

const answer = z.array(
  z.object({
    name: z.string().default(''),
    peerURLs: z.array(z.string()),
    clientURLs: z.array(z.string()).nullish(),
    isLearner: z.boolean().default(false),
  }),
)
