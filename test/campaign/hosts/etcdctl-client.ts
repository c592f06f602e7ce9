import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { WriterClient } from '../../../lab/writer.ts'

interface Reply {
  readonly header: { readonly revision: number }
  readonly kvs?: readonly { readonly key: string; readonly mod_revision: number }[]
}

/** Creates clients that log in as `USER:PASSWORD` for every request, with a certificate from the lab's `pki` directory. */
export const etcdctlClient =
  (etcdctl: string, pki: string, login: string) =>
  (endpoint: string): WriterClient => {
    const tls = [`--cacert=${pki}/ca.crt`, `--cert=${pki}/h1-peer.crt`, `--key=${pki}/h1-peer.key`]
    const flags = [`--endpoints=https://${endpoint}`, `--user=${login}`, '--write-out=json', ...tls]
    const ask = async (...words: readonly string[]) =>
      JSON.parse((await promisify(execFile)(etcdctl, [...flags, ...words])).stdout) as Reply
    return {
      put: (key, value) =>
        ask('put', key, value).then(
          ({ header }) => ({ kind: 'acknowledged', revision: header.revision }),
          (error: unknown) => ({ kind: 'unknown', reason: String(error) }),
        ),
      async revisions(prefix) {
        const { kvs = [] } = await ask('get', '--prefix', '--keys-only', prefix)
        return new Map(kvs.map(({ key, mod_revision }) => [atob(key), mod_revision]))
      },
      close() {},
    }
  }
