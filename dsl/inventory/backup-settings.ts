import { z } from 'zod'
import { durationHint, parseDuration } from '../util/duration.ts'
import { defined, mapValues } from '../util/json.ts'
import type { Mistake } from '../yaml/source.ts'

/** A cluster's `backup` configuration, both as users write it and as actions read it. */

export interface BackupStore {
  /** The backup destinations. Every backup is written to each destination that is not read-only. */
  readonly places: readonly StoreDestination[]
  /** The age recipients for which backups are encrypted. If empty, backups are not encrypted. */
  readonly recipients: readonly string[]
  /** A file on the worker's machine with the age identity that decrypts backups. */
  readonly identity?: string
  /** The number of verified backups to retain in each destination regardless of age. Default: 7. */
  readonly keepCount?: number
  /** Backups older than this are deleted, except the newest `keepCount`. If neither is set, retention is by age. */
  readonly keepMs?: number
  readonly continuous?: ContinuousBackup
}

export interface StoreDestination {
  /** A host, or `@NAME` for a bucket. Default: the host that takes the snapshot. */
  readonly host?: string
  /** The directory. For a bucket, the prefix without leading or trailing slashes. */
  readonly directory: string
  readonly s3?: S3Bucket
  readonly readOnly?: true
  /** The operator accepts that this bucket gets unencrypted backups. */
  readonly unencrypted?: true
}

/** `endpoint` is absent for Amazon S3. The keys are secret references, and are absent if `role` is set. */
export type S3Bucket = Readonly<Omit<z.output<typeof s3>, 'prefix'>>

export interface ContinuousBackup {
  /** How long changes are retained. */
  readonly keepMs: number
  readonly snapshotEveryMs: number
  readonly storeEveryMs: number
}

/** True for the name of a bucket or the worker's machine. Inventory host names never start with `@`. */
export const isNoHost = (name: string): boolean => name.startsWith('@')

const mostPlaces = 10

const reference = (what: string) =>
  z
    .string()
    .regex(/^(env|file):.+/, { error: 'This must be a secret reference: env:NAME or file:PATH.' })
    .describe(`${what}: env:NAME or file:PATH.`)

const directory = z.string().regex(/^\//, { error: 'A path on a host must be absolute.' })

const s3 = z.strictObject({
  bucket: z
    .string()
    .regex(/^\w[\w.-]{1,253}\w$/, { error: 'This must be the bucket name only.' })
    .describe('The bucket name.'),
  prefix: z
    .string()
    .max(500)
    .regex(/^\/?(\w[\w.=-]*(\/|$))*$/, {
      error: 'The prefix must be a path of letters, digits and the characters "._=-", such as etcd/prod.',
    })
    .describe('The key prefix in the bucket.')
    .default(''),
  endpoint: z
    .string()
    .regex(/^https?:\/\/([\w.-]+|\[[\da-fA-F:]+\])(:\d{1,5})?\/?$/, {
      error: 'The endpoint must have the form https://HOST or https://HOST:PORT.',
    })
    .describe('The URL of the object store. Default: Amazon S3.')
    .optional(),
  region: z
    .string()
    .regex(/^[\w-]{1,63}$/, { error: 'This must be a region, such as eu-central-1.' })
    .describe('The region of the bucket.')
    .default('us-east-1'),
  role: z
    .enum(['instance', 'pod'])
    .describe("Use the role of the worker's EC2 instance or pod instead of an access key.")
    .optional(),
  accessKey: reference('The access key ID').optional(),
  secretKey: reference('The secret access key').optional(),
  sessionToken: reference('The session token for temporary credentials').optional(),
})

const place = z.strictObject({
  host: z.string().describe('A host that stores backups.').optional(),
  directory: directory.describe('The directory on the host. Default: /var/lib/quorate/backups.').optional(),
  s3: s3.describe('A bucket in S3 or an S3-compatible object store.').optional(),
  readOnly: z
    .boolean()
    .describe('Only restore from this destination. Never write to it or delete from it.')
    .default(false),
  unencrypted: z
    .boolean()
    .describe('Allow unencrypted backups in this bucket. Without it, a bucket needs recipients.')
    .default(false),
})

const placeName = z.string().regex(/^(?!worker$)[A-Za-z0-9][\w-]{0,62}$/, {
  error: 'A backup destination name can contain only letters, digits, "_" and "-", and cannot be "worker".',
})

export const backupSchema = z.strictObject({
  host: z
    .string()
    .describe('The host that stores backups. Default: the host that takes the snapshot, and a second one.')
    .optional(),
  directory: directory.describe('The directory on the host. Default: /var/lib/quorate/backups.').optional(),
  places: z
    .record(placeName, place)
    .describe(
      'Additional backup destinations, by name. If neither host nor directory is set, these are the only destinations.',
    )
    .default({}),
  recipients: z
    .array(z.string().min(1))
    .describe('The age recipients for which backups are encrypted.')
    .default([]),
  identity: z
    .string()
    .min(1)
    .describe('The file containing the age identity that decrypts backups, relative to the inventory.')
    .optional(),
  keep: z
    .int()
    .min(1)
    .describe(
      'The number of verified backups to retain regardless of age. Default: 7. Unless keep or maxAge is set, backups are also retained for two days, then daily for two weeks and weekly for two months.',
    )
    .optional(),
  maxAge: z.string().describe('The age at which other backups are deleted, such as "720h".').optional(),
  continuous: z.boolean().describe('Also store every change between snapshots.').default(false),
  keepChanges: z.string().describe('How long a continuous backup retains changes.').default('48h'),
  snapshotEvery: z
    .string()
    .describe('A continuous backup takes a snapshot when the newest one is older than this.')
    .default('6h'),
  storeEvery: z.string().describe('How often a continuous backup stores new changes.').default('1s'),
})

export type BackupSource = z.output<typeof backupSchema>

/** Validates the backup configuration, except for host names. */
export function backupComplaints(source: BackupSource): readonly Mistake[] {
  const named = Object.entries(source.places)
  const written = placesOf(source, (path) => path).filter(({ readOnly }) => !readOnly)
  const where = written.map(({ host, s3: at, directory: path }) =>
    JSON.stringify([at ? [at.endpoint, at.bucket] : host, path]),
  )
  const complaints: (Mistake | false)[] = [
    ...named.map(
      ([name, one]) =>
        (one.s3 ? one.host !== undefined || one.directory !== undefined : one.host === undefined) && {
          path: ['places', name],
          message: 'A backup destination must have either "s3", or "host" with an optional "directory".',
        },
    ),
    ...named.map(
      ([name, { s3: at }]) =>
        at !== undefined &&
        (at.role
          ? [at.accessKey, at.secretKey, at.sessionToken].some(Boolean)
          : !(at.accessKey && at.secretKey)) && {
          path: ['places', name, 's3'],
          message: 'A bucket must have either "accessKey" and "secretKey", or "role".',
        },
    ),
    named.length > mostPlaces && {
      path: ['places'],
      message: `A cluster can have at most ${mostPlaces} backup destinations.`,
    },
    new Set(where).size < where.length && {
      path: ['places'],
      message: 'Two backup destinations refer to the same location.',
    },
    written.length === 0 && {
      path: ['places'],
      message: 'All backup destinations are read-only, so no backup can be stored.',
      hint: "Add a writable destination, or set a directory to store backups on the members' own hosts.",
    },
    source.continuous &&
      !written.some(({ host }) => host !== undefined) && {
        path: ['continuous'],
        message: 'A continuous backup needs a host or a bucket.',
        hint: 'Add one under "places".',
      },
    durationComplaint('maxAge', source.maxAge),
    durationComplaint('keepChanges', source.keepChanges, ['1m', '31d']),
    durationComplaint('snapshotEvery', source.snapshotEvery, ['1m', '7d']),
    durationComplaint('storeEvery', source.storeEvery, ['1s', '30s']),
  ]
  return complaints.filter((one) => one !== false)
}

function durationComplaint(
  key: string,
  text: string | undefined,
  limits?: readonly [least: string, most: string],
): Mistake | false {
  if (text === undefined) return false
  const ms = parseDuration(text)
  if (ms === undefined)
    return { path: [key], message: `"${text}" is not a valid duration.`, hint: durationHint(text) }
  const isBeyond = limits !== undefined && (ms < msOf(limits[0]) || ms > msOf(limits[1]))
  return isBeyond && { path: [key], message: `${key} must be between ${limits.join(' and ')}.` }
}

const msOf = (text: string): number => parseDuration(text) ?? Number.NaN

/** Makes a path on the worker's machine absolute. */
export type Resolve = (path: string) => string

/** Resolves the path in a `file:` secret reference. Other references are returned unchanged. */
export const withPath = (reference: string, resolve: Resolve): string =>
  reference.startsWith('file:') ? `file:${resolve(reference.slice('file:'.length))}` : reference

/** Builds the backup store from a validated source. */
export function backupFrom(source: BackupSource, resolve: Resolve): BackupStore {
  const { recipients, identity, keep, maxAge, continuous, keepChanges, snapshotEvery, storeEvery } = source
  return {
    places: placesOf(source, resolve),
    recipients,
    ...(identity !== undefined && { identity: resolve(identity) }),
    ...(keep !== undefined && { keepCount: keep }),
    ...(maxAge !== undefined && { keepMs: msOf(maxAge) }),
    ...(continuous && {
      continuous: {
        keepMs: msOf(keepChanges),
        snapshotEveryMs: msOf(snapshotEvery),
        storeEveryMs: msOf(storeEvery),
      },
    }),
  }
}

function placesOf(source: BackupSource, resolve: Resolve): readonly StoreDestination[] {
  const onHost = ({ host, directory: path }: Pick<BackupSource, 'host' | 'directory'>): StoreDestination => ({
    ...(host !== undefined && { host }),
    directory: path ?? '/var/lib/quorate/backups',
  })
  const named = Object.entries(source.places).map(([name, one]): StoreDestination => ({
    ...(one.s3 ? inBucket(name, one.s3, resolve) : onHost(one)),
    ...(one.readOnly && { readOnly: true }),
    ...(one.unencrypted && { unencrypted: true }),
  }))
  const hasOwn = source.host !== undefined || source.directory !== undefined || named.length === 0
  return hasOwn ? [onHost(source), ...named] : named
}

function inBucket(name: string, source: z.output<typeof s3>, resolve: Resolve): StoreDestination {
  const { bucket, region, prefix, endpoint, role, accessKey, secretKey, sessionToken } = source
  const keys = mapValues({ accessKey, secretKey, sessionToken }, (key) => key && withPath(key, resolve))
  return {
    host: `@${name}`,
    directory: prefix.replace(/^\/|\/$/g, ''),
    s3: { bucket, region, ...defined({ endpoint: endpoint?.replace(/\/$/, ''), role, ...keys }) },
  }
}
