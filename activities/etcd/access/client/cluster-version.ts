import { z } from 'zod'
import { TimeoutError } from './pages.ts'
import { tryParseJson } from '../../../common/as-json.ts'
import { clientUrl, type EtcdLayout, peerUrl } from '../../../../dsl/etcd/layout.ts'

/**
 * Returns the cluster version as one member sees it, or `undefined` if the member does not respond. The cluster
 * version stays at `3.5.0` until the last member runs 3.6. It is not available over gRPC.
 * Source: etcd's `GET /version`, `etcdcluster` (3.4 to 3.7). Client URLs do not serve that path if
 * `--listen-client-http-urls` is set, so the peer URL is tried next.
 */
export async function readClusterVersion(
  layout: EtcdLayout,
  get: (url: string) => Promise<string>,
  knowsPeerUrl = true,
): Promise<string | undefined> {
  for (const url of knowsPeerUrl ? [clientUrl(layout), peerUrl(layout)] : [clientUrl(layout)]) {
    try {
      const version = answer.safeParse(tryParseJson(await get(`${url}/version`))).data?.etcdcluster
      if (version !== undefined) return version
    } catch (error) {
      if (error instanceof TimeoutError) return undefined
    }
  }
  return undefined
}

const answer = z.object({ etcdcluster: z.string().regex(/^\d+\.\d+\.\d+/) })
