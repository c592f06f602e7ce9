import { randomUUID } from 'node:crypto'
import type { Etcd3, IResponseHeader } from 'etcd3'
import type { RegisterOperation } from './history.ts'

export interface Register {
  /** A key that does not exist yet. */
  readonly key: string
  readonly operations: RegisterOperation[]
  /** Lets a member answer reads without asking the quorum. */
  readonly serializable?: boolean
}

/**
 * Reads the shared key, and replaces it with compare-and-swap or sometimes with a put. The read comes first, so that few
 * writes go to a member that is down: each write without a response can double the search for a linearization.
 */
export async function useRegister(client: Etcd3, { key, operations, serializable = false }: Register) {
  const sentMs = performance.now()
  const { kvs, header } = await client.kv.range({ key: Buffer.from(key), serializable })
  const current = kvs[0]?.value.toString() ?? ''
  operations.push({ kind: 'get', value: current, sentMs, response: responseOf(header, false) })

  // A comparison of values always fails on a missing key.
  const isPut = current === '' || Number(header.revision) % 5 === 0
  const write = { value: randomUUID(), sentMs: performance.now() }
  let operation: RegisterOperation = isPut
    ? { ...write, kind: 'put' }
    : { ...write, kind: 'swap', expected: current }
  try {
    operation = { ...operation, response: await sendWrite(client, key, operation) }
  } finally {
    operations.push(operation)
  }
}

async function sendWrite(client: Etcd3, key: string, { value, expected }: RegisterOperation) {
  const put = client.put(key).value(value)
  if (expected === undefined) return responseOf((await put.exec()).header, true)
  const { header, succeeded } = await client.if(key, 'Value', '==', expected).then(put).commit()
  return responseOf(header, succeeded)
}

const responseOf = ({ revision }: IResponseHeader, wrote: boolean) => ({
  atMs: performance.now(),
  revision: Number(revision),
  wrote,
})
