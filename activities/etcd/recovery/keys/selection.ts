import { z } from 'zod'
import { RefusedError } from '../../../common/failure.ts'
import type { Precondition } from '../../../engine/action/action.ts'
import { objectIn } from '../../../kubernetes/objects.ts'
import { type KeyRange, rangeOf } from '../../access/client/keyspace.ts'
import { unlessRefused } from '../../../common/unless-refused.ts'

export const selectionInputs = {
  key: z.string().max(4096).default('').describe('A single key'),
  prefix: z.string().max(4096).default('').describe('All keys with this prefix'),
  namespace: z
    .string()
    .regex(/^([a-z\d]([a-z\d-]{0,61}[a-z\d])?)?$/)
    .default('')
    .describe('A Kubernetes namespace and its objects'),
}

/** The keys that the user selected. */
export interface KeySelection {
  /** A noun phrase that describes the selection in messages. */
  readonly text: string
  /** A range that contains all selected keys. */
  readonly range: KeyRange
  has(key: Buffer): boolean
  /** The key of the namespace itself. */
  readonly namespaceKey?: Buffer
}

/** The default of the API server's `--etcd-prefix`. */
const registry = '/registry/'

/**
 * k3s and RKE2 do not start with the bootstrap key of a former token, and an old export marker would misplace the data
 * in its history. Source: k3s, `getBootstrapKeyFromStorage` in pkg/cluster/storage.go; `AddressKey` and
 * `learnerProgressKey` in pkg/etcd/etcd.go.
 */
const internalKey = /^(\/bootstrap\/[\da-f]{12}|(k3s|rke2)\/(apiaddresses|etcd\/.*)|quorate\/export)$/

type Selecting = Readonly<Record<keyof typeof selectionInputs, string>>

export const oneSelection: Precondition<Selecting> = {
  name: 'one-selection',
  requires:
    'Exactly one of key, prefix or namespace is specified. The key is not an internal one of k3s, RKE2 or Quorate.',
  inputs: ['key', 'prefix', 'namespace'],
  check: unlessRefused(async (asked: Selecting) => selectionOf(asked)),
}

/** Builds the selection. Throws `RefusedError` unless exactly one input is set. */
export function selectionOf({ key, prefix, namespace }: Selecting): KeySelection {
  if ([key, prefix, namespace].filter(Boolean).length !== 1)
    throw new RefusedError('Specify exactly one of key, prefix or namespace.', {
      precondition: 'one-selection',
    })
  if (internalKey.test(key))
    throw new RefusedError(
      'That key is internal to k3s, RKE2 or Quorate, and is never restored on its own.',
      { precondition: 'one-selection' },
    )
  const bytes = Buffer.from(key || prefix || `${registry}namespaces/${namespace}`)
  if (key !== '')
    return { text: `the key ${JSON.stringify(key)}`, range: { key: bytes }, has: (one) => one.equals(bytes) }
  if (prefix !== '')
    return {
      text: `the prefix ${JSON.stringify(prefix)}`,
      range: rangeOf(bytes),
      has: (one) => one.subarray(0, bytes.length).equals(bytes) && !internalKey.test(one.toString('latin1')),
    }
  return {
    text: `the namespace ${namespace}`,
    range: rangeOf(Buffer.from(registry)),
    namespaceKey: bytes,
    has(one) {
      const name = one.toString()
      return (
        one.equals(bytes) ||
        (name.startsWith(registry) && objectIn(name)?.name.startsWith(`${namespace}/`) === true)
      )
    },
  }
}

/**
 * Checks whether a namespace is being deleted. `get` reads another key at the same revision. Deletion first sets the
 * phase, which appears as plain text in both protobuf and JSON values.
 * Source: kubernetes, `Delete` in pkg/registry/core/namespace/storage/storage.go.
 *
 * An encrypted value hides the phase, so the `default` service account is checked instead: a controller maintains that
 * account in every active namespace, and the first deletion pass removes it. Source: Kubernetes, "Managing Service
 * Accounts".
 */
export async function isBeingDeleted(
  namespace: { readonly key: Buffer; readonly value: Buffer | undefined } | undefined,
  get: (key: Buffer) => unknown,
): Promise<boolean> {
  if (namespace?.value === undefined) return false
  const { key, value } = namespace
  if (value.toString('latin1', 0, 8) !== 'k8s:enc:')
    return value.includes('\n\vTerminating') || value.includes('"phase":"Terminating"')
  const name = key.toString().split('/').at(-1)
  return (await get(Buffer.from(`${registry}serviceaccounts/${name}/default`))) === undefined
}
