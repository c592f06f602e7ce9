import { Etcd3, type IOptions } from 'etcd3'

// Uses `etcd3`, so that tests can compare Quorate's own client with an independent one.

export interface KeyCount {
  readonly keys: number
  /** The revision at which the keys were counted. */
  readonly revision: number
}

/** Counts all keys with a linearizable read from one client URL. */
export function countKeys(url: string): Promise<KeyCount> {
  return withClient(url, 10_000, async (client) => {
    const answer = await client.getAll().limit(1).exec()
    return { keys: Number(answer.count), revision: Number(answer.header.revision) }
  })
}

/** Writes a key and returns its revision. The key may have been written even if this function throws. */
export function writeKey(url: string, key: string, value: string): Promise<number> {
  return withClient(url, 5000, async (client) => {
    const answer = await client.put(key).value(value).exec()
    return Number(answer.header.revision)
  })
}

/**
 * Creates a client for a single endpoint, because `etcd3` picks one at random for each call when given several. Sets
 * a timeout and disables the retries of `etcd3`, which would also repeat writes.
 */
export function openEtcd3(url: string, timeoutMs: number): Etcd3 {
  return new Etcd3({
    hosts: url,
    dialTimeout: timeoutMs,
    defaultCallOptions: () => ({ deadline: Date.now() + timeoutMs }),
    grpcOptions: {
      'grpc.enable_http_proxy': 0,
      'grpc.enable_retries': 0,
      'grpc.max_reconnect_backoff_ms': 1000,
    },
    faultHandling: { global: once, host: () => once },
  })
}

async function withClient<Value>(url: string, timeoutMs: number, use: (client: Etcd3) => Promise<Value>) {
  const client = openEtcd3(url, timeoutMs)
  try {
    return await use(client)
  } finally {
    client.close()
  }
}

type Policy = NonNullable<NonNullable<IOptions['faultHandling']>['global']>

const never = () => ({ dispose() {} })

/** A no-retry policy, written by hand because the policy package that `etcd3` uses is not a Quorate dependency. */
const once: Policy = {
  get _altReturn(): never {
    throw new Error('this property only exists for type checking')
  },
  onSuccess: never,
  onFailure: never,
  execute: async (call, signal = new AbortController().signal) => call({ signal }),
}
