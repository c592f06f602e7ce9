import { Agent, request } from 'node:https'
import { parse } from 'yaml'
import { z } from 'zod'
import type { EtcdTls } from './etcd-client.ts'
import type { WriterClient } from './writer.ts'

/**
 * A client for one API server, used for measurements. Like the lab's etcd client, it has no retries or failover. It
 * stores each key as a ConfigMap in the `default` namespace.
 */
export interface KubernetesClient extends WriterClient {
  /** Returns true if the API server is ready to serve clients. */
  ready(): Promise<boolean>
  /** Sends a request, such as `POST` to `/api/v1/namespaces/default/pods`. Throws if there is no response. */
  ask(method: string, path: string, body?: object, timeoutMs?: number): Promise<ApiAnswer>
}

export interface ApiAnswer {
  readonly status: number
  readonly text: string
}

/** Creates a client for an endpoint `HOST:PORT`. It connects on the first call. Revisions are etcd revisions. */
export function createKubernetesClient(endpoint: string, tls: EtcdTls | undefined): KubernetesClient {
  const { ca, cert, key } = tls ?? {}
  const agent = new Agent({ keepAlive: true, ca, cert, key })
  const ask: KubernetesClient['ask'] = (method, path, body, timeoutMs = TIMEOUT_MS) =>
    answerOf(new URL(path, `https://${endpoint}`), { method, agent, timeoutMs, body })
  return {
    ask,
    async ready() {
      const answer = await ask('GET', '/readyz', undefined, READY_TIMEOUT_MS).catch(() => undefined)
      return answer?.status === 200
    },
    async put(key, value, timeoutMs) {
      const configMap = {
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name: nameOf(key) },
        data: { value },
      }
      try {
        const { status, text } = await ask('POST', CONFIG_MAPS, configMap, timeoutMs)
        if (status !== 201) return { kind: 'unknown', reason: `${status}: ${text.slice(0, 200)}` }
        return { kind: 'acknowledged', revision: created.parse(JSON.parse(text)).metadata.resourceVersion }
      } catch (error) {
        const reason = error instanceof Error ? error.message : String(error)
        return { kind: /ECONNREFUSED|EHOSTUNREACH/.test(reason) ? 'failed' : 'unknown', reason }
      }
    },
    async revisions(prefix) {
      const found = new Map<string, number>()
      let next = ''
      do {
        const page = `${CONFIG_MAPS}?limit=${PAGE}&continue=${encodeURIComponent(next)}`
        const { status, text } = await ask('GET', page)
        if (status !== 200) throw new Error(`${endpoint} returned ${status}: ${text.slice(0, 200)}`)
        const { items, metadata } = list.parse(JSON.parse(text))
        for (const { metadata } of items) found.set(keyOf(metadata.name), metadata.resourceVersion)
        next = metadata.continue
      } while (next !== '')
      return new Map([...found].filter(([key]) => key.startsWith(prefix)))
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
const PAGE = 500
const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps'

/** Object names cannot contain slashes. The mapping is reversible because lab clients never use dots in keys. */
const nameOf = (key: string): string => key.replaceAll('/', '.')
const keyOf = (name: string): string => name.replaceAll('.', '/')

const metadata = z.object({ name: z.string(), resourceVersion: z.string().transform(Number) })
const created = z.object({ metadata })
const list = z.object({
  metadata: z.object({ continue: z.string().default('') }),
  items: z.array(z.object({ metadata })),
})
const config = z.object({
  clusters: z.tuple([z.object({ cluster: z.object({ 'certificate-authority-data': z.string() }) })]),
  users: z.tuple([
    z.object({ user: z.object({ 'client-certificate-data': z.string(), 'client-key-data': z.string() }) }),
  ]),
})

interface RequestSettings {
  readonly method: string
  readonly agent: Agent
  readonly timeoutMs: number
  readonly body: object | undefined
}

function answerOf(url: URL, { method, agent, timeoutMs, body }: RequestSettings): Promise<ApiAnswer> {
  return new Promise((resolve, reject) => {
    const headers = { 'content-type': 'application/json' }
    const signal = AbortSignal.timeout(timeoutMs)
    const sent = request(url, { method, agent, headers, signal }, (response) => {
      let text = ''
      response.setEncoding('utf8')
      response.on('data', (chunk: string) => (text += chunk))
      response.once('end', () => resolve({ status: response.statusCode ?? 0, text }))
      response.once('error', reject)
    })
    sent.once('error', reject)
    sent.end(body && JSON.stringify(body))
  })
}
