import { readFileSync } from 'node:fs'
import { get } from 'node:http'
import { get as getSecurely } from 'node:https'
import { createSecureContext, type SecureContext } from 'node:tls'
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import { clientUrl, type ClientTls, type Cluster, peerUrl } from '../../../dsl/inventory/inventory.ts'
import { layoutOn } from '../../common/look-up.ts'
import type { CallOptions } from './channel.ts'

/**
 * Returns the cluster version as one member sees it, or `undefined` if the member does not answer. The cluster version
 * stays at `3.5.0` until the last member runs 3.6. No gRPC call returns it.
 * Source: etcd's `GET /version`, `etcdcluster` (3.4 to 3.7). Client URLs do not serve it if `--listen-client-http-urls`
 * is set, so the peer URL is tried next.
 */
export async function clusterVersion(
  cluster: Cluster,
  host: string,
  options: CallOptions = {},
): Promise<string | undefined> {
  const layout = layoutOn(cluster, host)
  for (const url of [clientUrl(layout), peerUrl(layout)]) {
    try {
      const version = versionIn(await textAt(`${url}/version`, cluster.tls, options))
      if (version !== undefined) return version
    } catch (error) {
      if (error instanceof TimeoutError) return undefined
    }
  }
  return undefined
}

class TimeoutError extends Error {
  override readonly name = 'TimeoutError'
}

const answer = z.object({ etcdcluster: z.string().regex(/^\d+\.\d+\.\d+/) })

function versionIn(text: string): string | undefined {
  try {
    return answer.safeParse(JSON.parse(text)).data?.etcdcluster
  } catch {
    return undefined
  }
}

/**
 * Returns the response to a `GET` request. Rejects if there is none within `timeoutMs`. The timeout has its own timer,
 * because Node 20 may garbage-collect an `AbortSignal.timeout` inside an `AbortSignal.any`. The request would then hang
 * for many minutes if the host died.
 */
export function textAt(
  url: string,
  tls: ClientTls | undefined,
  { timeoutMs = 2000, signal }: CallOptions,
): Promise<string> {
  const cancel = signal && { signal }
  return new Promise((resolve, reject) => {
    const request = url.startsWith('https:')
      ? getSecurely(url, { ...cancel, ...tlsOptions(tls) })
      : get(url, { ...cancel })
    const expire = () => request.destroy(new TimeoutError(`no answer within ${timeoutMs} ms`))
    const timer = setTimeout(expire, timeoutMs)
    request.once('close', () => clearTimeout(timer))
    request.once('error', reject)
    request.once('response', (response) => {
      const parts: Buffer[] = []
      response.on('data', (part: Buffer) => parts.push(part))
      response.once('error', reject)
      response.once('end', () => resolve(Buffer.concat(parts).toString()))
    })
  })
}

/** The files that were read last for each cluster. To load them takes longer than the request. */
const loaded = new WeakMap<ClientTls, { readonly files: object; readonly secureContext: SecureContext }>()

/** Reads the TLS files at each request, so that renewed certificates are used. */
function tlsOptions(tls: ClientTls | undefined) {
  if (!tls) return {}
  const files = {
    ca: readFileSync(tls.ca),
    ...(tls.cert !== undefined && { cert: readFileSync(tls.cert) }),
    ...(tls.key !== undefined && { key: readFileSync(tls.key) }),
  }
  const last = loaded.get(tls)
  const secureContext =
    last && isDeepStrictEqual(last.files, files) ? last.secureContext : createSecureContext(files)
  loaded.set(tls, { files, secureContext })
  // Node tells its open connections apart by the files, and not by the context (`agent.getName` of node:https).
  return { ...files, secureContext }
}
