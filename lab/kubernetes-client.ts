import { Agent, request, type RequestOptions } from 'node:https'
import { text } from 'node:stream/consumers'
import { parse } from 'yaml'
import { z } from 'zod'
import type { EtcdTls } from './etcd-client.ts'

export type KubernetesClient = ReturnType<typeof createKubernetesClient>

/**
 * Creates a client for the API server at `HOST:PORT`. It connects on the first call. Like the lab's etcd client, it has
 * no retries or failover.
 */
export function createKubernetesClient(endpoint: string, tls: EtcdTls | undefined) {
  const agent = new Agent({ keepAlive: true, ...tls })
  /** Sends a request, such as `POST` to `/api/v1/namespaces/default/pods`. Throws if there is no response. */
  const ask = (method: string, path: string, body?: object, timeoutMs = TIMEOUT_MS) =>
    answerOf(
      new URL(path, `https://${endpoint}`),
      { method, agent, signal: AbortSignal.timeout(timeoutMs) },
      body,
    )
  return {
    ask,
    /** Returns true if the API server is ready to serve clients. */
    async ready() {
      const answer = await ask('GET', '/readyz', undefined, READY_TIMEOUT_MS).catch(() => undefined)
      return answer?.status === 200
    },
    close: () => agent.destroy(),
  }
}

/** Extracts the CA and the client certificate from a kubeconfig. */
export function credentialsIn(kubeconfig: string): EtcdTls {
  const { clusters, users } = config.parse(parse(kubeconfig))
  const [{ cluster }] = clusters
  const [{ user }] = users
  return {
    ca: Buffer.from(cluster['certificate-authority-data'], 'base64'),
    cert: Buffer.from(user['client-certificate-data'], 'base64'),
    key: Buffer.from(user['client-key-data'], 'base64'),
  }
}

const READY_TIMEOUT_MS = 2_000
const TIMEOUT_MS = 30_000

const config = z.object({
  clusters: z.tuple([z.object({ cluster: z.object({ 'certificate-authority-data': z.string() }) })]),
  users: z.tuple([
    z.object({ user: z.object({ 'client-certificate-data': z.string(), 'client-key-data': z.string() }) }),
  ]),
})

function answerOf(url: URL, options: RequestOptions, body: object | undefined) {
  return new Promise<{ readonly status: number; readonly text: string }>((resolve, reject) => {
    const headers = { 'content-type': 'application/json' }
    const sent = request(url, { ...options, headers }, (response) => {
      text(response).then((all) => resolve({ status: response.statusCode ?? 0, text: all }), reject)
    })
    sent.once('error', reject)
    sent.end(body && JSON.stringify(body))
  })
}
