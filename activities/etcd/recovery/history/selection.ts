import { z } from 'zod'
import { RefusedError } from '../../../common/failure.ts'
import type { Precondition } from '../../../engine/action/action.ts'
import { objectIn } from '../../../kubernetes/objects.ts'
import { allKeys, type KeyRange, rangeOf } from '../../access/client/keyspace.ts'
import { unlessRefused } from '../../../common/unless-refused.ts'

export const selectionInputs = {
  key: z.string().max(4096).default('').describe('A single key'),
  prefix: z.string().max(4096).default('').describe('All keys with this prefix'),
  namespace: z
    .string()
    .regex(
      /^([a-z\d]([a-z\d-]{0,61}[a-z\d])?)?$/,
      'A namespace has up to 63 lowercase letters, digits and hyphens',
    )
    .default('')
    .describe('A Kubernetes namespace and its objects'),
  everything: z.boolean().default(false).describe('All keys'),
}

/** The keys that the user selected. */
export interface KeySelection {
  /** A noun phrase that describes the selection in messages. */
  readonly text: string
  /** The runbook input that selects them. */
  readonly inputs: Readonly<Record<string, string>>
  /** A range that contains all selected keys. */
  readonly range: KeyRange
  has(key: Buffer): boolean
  /** The key of the namespace itself. */
  readonly namespaceKey?: Buffer
}

/** The default of the API server's `--etcd-prefix`. */
export const registry = '/registry/'

/**
 * k3s and RKE2 do not start with the bootstrap key of a former token, and an old export marker would misplace the data
 * in its history. Source: k3s, `getBootstrapKeyFromStorage` in pkg/cluster/storage.go; `AddressKey` and
 * `learnerProgressKey` in pkg/etcd/etcd.go.
 */
const internalKey =
  /^(\/bootstrap\/[\da-f]{12}|(k3s|rke2)\/(apiaddresses|etcd\/.*)|quorate\/(export|probe(\/.*)?))$/

const isOrdinary = (key: Buffer): boolean => !internalKey.test(key.toString('latin1'))

export const everyKey: KeySelection = {
  text: 'all keys',
  inputs: { everything: 'true' },
  range: allKeys,
  has: isOrdinary,
}

type Selecting = Readonly<Record<'key' | 'prefix' | 'namespace', string> & { everything?: boolean }>

export const oneSelection: Precondition<Selecting> = {
  name: 'one-selection',
  requires:
    'Exactly one of key, prefix, namespace or everything is specified. The key is not an internal one of k3s, RKE2 or Quorate.',
  inputs: ['key', 'prefix', 'namespace', 'everything'],
  check: unlessRefused(async (asked: Selecting) => selectionOf(asked)),
}

/** Builds the selection. Throws `RefusedError` unless exactly one input is set. */
export function selectionOf({ key, prefix, namespace, everything }: Selecting): KeySelection {
  if ([key, prefix, namespace, everything].filter(Boolean).length !== 1)
    throw new RefusedError('Specify exactly one of key, prefix, namespace or everything.', {
      precondition: 'one-selection',
    })
  if (everything) return everyKey
  if (internalKey.test(key))
    throw new RefusedError(
      'That key is internal to k3s, RKE2 or Quorate, and is never restored on its own.',
      { precondition: 'one-selection' },
    )
  const bytes = Buffer.from(key || prefix || `${registry}namespaces/${namespace}`)
  if (key !== '')
    return {
      text: `the key ${JSON.stringify(key)}`,
      inputs: { key },
      range: { key: bytes },
      has: (one) => one.equals(bytes),
    }
  if (prefix !== '')
    return {
      text: `the prefix ${JSON.stringify(prefix)}`,
      inputs: { prefix },
      range: rangeOf(bytes),
      has: (one) =>
        one.length >= bytes.length && bytes.compare(one, 0, bytes.length) === 0 && isOrdinary(one),
    }
  return {
    text: `the namespace ${namespace}`,
    inputs: { namespace },
    range: rangeOf(Buffer.from(registry)),
    namespaceKey: bytes,
    has: (one) => namespaceOf(one.toString('latin1')) === namespace,
  }
}

/** Returns the namespace that a key defines, or that its object is in. */
export function namespaceOf(key: string): string | undefined {
  const object = key.startsWith(registry) ? objectIn(key) : undefined
  const [first, second] = object?.name.split('/') ?? []
  return object?.kind === 'namespaces' || second !== undefined ? first : undefined
}

export type NamespacePhase = 'active' | 'terminating' | 'hidden'

/**
 * Deleting a namespace first sets its phase, which appears as plain text in both protobuf and JSON values, unless they
 * are encrypted. Source: kubernetes, `Delete` in pkg/registry/core/namespace/storage/storage.go.
 */
export function phaseOf(value: Buffer): NamespacePhase {
  if (value.toString('latin1', 0, 8) === 'k8s:enc:') return 'hidden'
  return value.includes('\n\vTerminating') || value.includes('"phase":"Terminating"')
    ? 'terminating'
    : 'active'
}

/**
 * Stands in for a hidden phase: a controller maintains this account in every active namespace, and the first deletion
 * pass removes it. Source: Kubernetes, "Managing Service Accounts".
 */
export const accountKeyOf = (namespace: string): string => `${registry}serviceaccounts/${namespace}/default`

/** Checks whether the namespace with this key is being deleted. `get` reads a value. */
export async function isBeingDeleted(key: Buffer, get: (key: Buffer) => Promise<Buffer | undefined>) {
  const value = await get(key)
  if (value === undefined || phaseOf(value) !== 'hidden') return !!value && phaseOf(value) === 'terminating'
  return (await get(Buffer.from(accountKeyOf(namespaceOf(key.toString()) ?? '')))) === undefined
}
