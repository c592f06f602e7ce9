import { createRequire } from 'node:module'
import { fromJSON, loadSync, type PackageDefinition } from '@grpc/proto-loader'
import protobuf from 'protobufjs/minimal.js'

/** A gRPC method: its path (`/etcdserverpb.Cluster/MemberList`), and the codecs of its request and response. */
export interface EtcdMethod {
  readonly path: string
  readonly requestSerialize: (value: object) => Buffer
  readonly responseDeserialize: (bytes: Buffer) => object
}

/** 64-bit numbers are decoded as decimal strings. Fields that a member does not support get their zero value. */
const decoding = { longs: String, defaults: true, keepCase: true, arrays: true }

const method = (responseType: string) => ({ requestType: 'Empty', responseType, comment: '' })

/**
 * The response fields added in etcd 3.6, which are missing from the .proto file of the etcd3 package (1.1.2).
 * Source: etcd's API reference, `StatusResponse` and `HashKVResponse`.
 */
const newerFields = {
  nested: {
    Empty: { fields: {} },
    DowngradeInfo: { fields: { enabled: { id: 1, type: 'bool' }, targetVersion: { id: 2, type: 'string' } } },
    StatusResponse: {
      fields: {
        storageVersion: { id: 11, type: 'string' },
        dbSizeQuota: { id: 12, type: 'int64' },
        downgradeInfo: { id: 13, type: 'DowngradeInfo' },
      },
    },
    HashKVResponse: { fields: { hash_revision: { id: 4, type: 'int64' } } },
    Maintenance: { methods: { Status: method('StatusResponse'), HashKV: method('HashKVResponse') } },
  },
}

/** Returns all methods by name. Method names are unique across services. */
export function loadEtcdMethods(): ReadonlyMap<string, EtcdMethod> {
  const file = createRequire(import.meta.url).resolve('etcd3/proto/rpc.proto')
  const methods = methodsIn(loadSync(file, decoding))
  for (const [name, newer] of methodsIn(fromJSON(newerFields, decoding))) {
    const known = methods.get(name)
    if (known === undefined) continue
    // A protobuf decoder skips unknown fields.
    const responseDeserialize = (bytes: Buffer) => ({
      ...known.responseDeserialize(bytes),
      ...newer.responseDeserialize(bytes),
    })
    methods.set(name, { ...known, responseDeserialize })
  }
  const watch = methods.get('Watch')
  if (watch) methods.set('Watch', { ...watch, responseDeserialize: (bytes) => decodeInParts(watch, bytes) })
  return methods
}

const fieldsInPart = 2000

/**
 * Decodes a message lazily, because a million events would block the worker for seconds. Any sequence of a message's
 * fields is itself a valid message: https://protobuf.dev/programming-guides/encoding/.
 */
function* decodeInParts({ responseDeserialize }: EtcdMethod, bytes: Buffer): Generator<object> {
  const reader = protobuf.Reader.create(bytes)
  while (reader.pos < reader.len) {
    const start = reader.pos
    for (let fields = 0; fields < fieldsInPart && reader.pos < reader.len; fields++)
      reader.skipType(reader.uint32() & 7)
    yield responseDeserialize(bytes.subarray(start, reader.pos))
  }
}

const methodsIn = (definitions: PackageDefinition): Map<string, EtcdMethod> =>
  new Map(Object.values(definitions).flatMap((service) => Object.entries(service).filter(isMethod)))

function isMethod(entry: [string, unknown]): entry is [string, EtcdMethod] {
  return typeof entry[1] === 'object' && entry[1] !== null && 'requestSerialize' in entry[1]
}
