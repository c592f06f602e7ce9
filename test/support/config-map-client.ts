import { z } from 'zod'
import type { EtcdTls } from '../../lab/etcd-client.ts'
import { createKubernetesClient } from '../../lab/kubernetes-client.ts'
import type { WriterClient } from '../../lab/writer.ts'

/**
 * Creates a writer's client for the API server at `HOST:PORT`. It stores each key as a ConfigMap in the `default`
 * namespace. Revisions are etcd revisions.
 */
export function createConfigMapClient(endpoint: string, tls: EtcdTls | undefined): WriterClient {
  const { ask, close } = createKubernetesClient(endpoint, tls)
  return {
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
    close,
  }
}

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
