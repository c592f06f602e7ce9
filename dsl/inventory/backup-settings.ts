import { z } from 'zod'
import { durationHint, parseDuration } from '../util/duration.ts'

/** `backup` of a cluster: as people write it, and as actions read it. */

export interface BackupStore {
  /** Every backup goes to all of them, except those that are only read. */
  readonly places: readonly StorePlace[]
  /** The age recipients for which backups are encrypted. If empty, backups are not encrypted. */
  readonly recipients: readonly string[]
  /** A file on the worker's machine with the age identity that decrypts backups. */
  readonly identity?: string
  /** How many verified backups are kept in each place regardless of their age. */
  readonly keepCount: number
  /** Older backups are deleted, except the newest `keepCount`. */
  readonly keepMs?: number
  readonly continuous?: ContinuousBackup
}

export interface StorePlace {
  /** A host, or `@NAME` for a bucket. Default: the host of the member that the backup is taken from. */
  readonly host?: string
  /** In a bucket, the prefix without a slash at either end. */
  readonly directory: string
  readonly s3?: S3Bucket
  readonly readOnly?: true
}

export interface S3Bucket {
  readonly bucket: string
  readonly region: string
  /** Missing for Amazon's own S3. */
  readonly endpoint?: string
  /** The credentials are those of the worker's machine or pod. */
  readonly role?: 'instance' | 'pod'
  /** References to secrets; missing with a role. */
  readonly accessKey?: string
  readonly secretKey?: string
  readonly sessionToken?: string
}

export interface ContinuousBackup {
  /** How long changes are kept. */
  readonly keepMs: number
  readonly snapshotEveryMs: number
  readonly storeEveryMs: number
}

/** True for the name of a bucket or of the worker's machine. No host of an inventory begins with `@`. */
export const isNoHost = (name: string): boolean => name.startsWith('@')

const mostPlaces = 10

const reference = (what: string) =>
  z
    .string()
    .regex(/^(env|file):.+/, { error: 'Write a reference to the secret: env:NAME or file:PATH.' })
    .describe(`${what}: env:NAME or file:PATH.`)

const directory = z.string().regex(/^\//, { error: 'A path on a host must be absolute.' })

const s3 = z.strictObject({
  bucket: z.string().regex(/^\w[\w.-]{1,253}\w$/, { error: 'Write only the name of the bucket.' }),
  prefix: z
    .string()
    .max(500)
    .regex(/^\/?(\w[\w.=-]*(\/|$))*$/, {
      error: 'A prefix is a path of letters, digits and ._=-: etcd/prod.',
    })
    .describe('The folder in the bucket.')
    .default(''),
  endpoint: z
    .string()
    .regex(/^https?:\/\/([\w.-]+|\[[\da-fA-F:]+\])(:\d{1,5})?\/?$/, {
      error: 'Write the endpoint as https://HOST or https://HOST:PORT.',
    })
    .describe("The address of the store. Default: Amazon's S3.")
    .optional(),
  region: z
    .string()
    .regex(/^[\w-]{1,63}$/, { error: 'Write a region such as eu-central-1.' })
    .default('us-east-1'),
  role: z
    .enum(['instance', 'pod'])
    .describe("Use the role of the worker's EC2 instance or pod instead of an access key.")
    .optional(),
  accessKey: reference('The ID of the access key').optional(),
  secretKey: reference('The secret of the access key').optional(),
  sessionToken: reference('The token of temporary credentials').optional(),
})

const place = z.strictObject({
  host: z.string().describe('A host that stores backups.').optional(),
  directory: directory.optional(),
  s3: s3.describe('A bucket in S3, or in a store with its interface.').optional(),
  readOnly: z.boolean().describe('Restore from there, and neither write nor remove.').default(false),
})

const placeName = z.string().regex(/^(?!worker$)[A-Za-z0-9][\w-]{0,62}$/, {
  error: 'The name of a place has only letters, digits, "_" and "-", and is not "worker".',
})

export const backupSchema = z.strictObject({
  host: z.string().describe('The host that stores backups. Default: the host of the member.').optional(),
  directory: directory.optional(),
  places: z
    .record(placeName, place)
    .describe('Further places, by name. Without host and directory beside them, they are the only ones.')
    .default({}),
  recipients: z
    .array(z.string().min(1))
    .describe('The age recipients for which backups are encrypted.')
    .default([]),
  identity: z
    .string()
    .min(1)
    .describe('File with the age identity that decrypts backups, relative to the inventory.')
    .optional(),
  keep: z.int().min(1).describe('How many verified backups are kept regardless of their age.').default(7),
  maxAge: z.string().describe('Other backups are deleted when they are older: "720h".').optional(),
  continuous: z.boolean().describe('Also store every change between the snapshots.').default(false),
  keepChanges: z.string().describe('How long a continuous backup keeps changes.').default('48h'),
  snapshotEvery: z
    .string()
    .describe('A continuous backup starts etcd-backup when the newest snapshot is older.')
    .default('6h'),
  storeEvery: z.string().describe('How often a continuous backup stores new changes.').default('1s'),
})

export type BackupSource = z.output<typeof backupSchema>

export interface BackupComplaint {
  readonly path: readonly string[]
  readonly message: string
  readonly hint?: string
}

/** Returns what is wrong with the settings, except for names of hosts. */
export function backupComplaints(source: BackupSource): readonly BackupComplaint[] {
  const named = Object.entries(source.places)
  const written = placesOf(source, (path) => path).filter(({ readOnly }) => !readOnly)
  const where = written.map(({ host, s3: at, directory: path }) =>
    JSON.stringify([at ? [at.endpoint, at.bucket] : host, path]),
  )
  const complaints: (BackupComplaint | false)[] = [
    ...named.map(
      ([name, one]) =>
        (one.s3 ? one.host !== undefined || one.directory !== undefined : one.host === undefined) && {
          path: ['places', name],
          message: 'A place has either "s3", or "host" with an optional "directory".',
        },
    ),
    ...named.map(
      ([name, { s3: at }]) =>
        at !== undefined &&
        (at.role
          ? [at.accessKey, at.secretKey, at.sessionToken].some(Boolean)
          : !(at.accessKey && at.secretKey)) && {
          path: ['places', name, 's3'],
          message: 'A bucket has either "accessKey" and "secretKey", or "role".',
        },
    ),
    named.length > mostPlaces && { path: ['places'], message: `A cluster has at most ${mostPlaces} places.` },
    new Set(where).size < where.length && { path: ['places'], message: 'Two places are the same.' },
    written.length === 0 && {
      path: ['places'],
      message: 'All places are read-only, so no backup can be stored.',
      hint: "Add a place, or a directory for the members' own hosts.",
    },
    source.continuous &&
      !written.some(({ host }) => host !== undefined) && {
        path: ['continuous'],
        message: 'A continuous backup needs a host or a bucket.',
        hint: 'Name one under "places".',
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
): BackupComplaint | false {
  if (text === undefined) return false
  const ms = parseDuration(text)
  if (ms === undefined)
    return { path: [key], message: `"${text}" is not a duration.`, hint: durationHint(text) }
  const isBeyond = limits !== undefined && (ms < msOf(limits[0]) || ms > msOf(limits[1]))
  return isBeyond && { path: [key], message: `${key} must be between ${limits.join(' and ')}.` }
}

const msOf = (text: string): number => parseDuration(text) ?? Number.NaN

/** `resolve` makes a path of the worker absolute. The source has no complaints. */
export function backupFrom(source: BackupSource, resolve: (path: string) => string): BackupStore {
  const { recipients, identity, keep, maxAge, continuous, keepChanges, snapshotEvery, storeEvery } = source
  return {
    places: placesOf(source, resolve),
    recipients,
    ...(identity !== undefined && { identity: resolve(identity) }),
    keepCount: keep,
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

function placesOf(source: BackupSource, resolve: (path: string) => string): readonly StorePlace[] {
  const onHost = ({ host, directory: path }: Pick<BackupSource, 'host' | 'directory'>): StorePlace => ({
    ...(host !== undefined && { host }),
    directory: path ?? '/var/lib/quorate/backups',
  })
  const named = Object.entries(source.places).map(([name, one]): StorePlace => ({
    ...(one.s3 ? inBucket(name, one.s3, resolve) : onHost(one)),
    ...(one.readOnly && { readOnly: true }),
  }))
  const hasOwn = source.host !== undefined || source.directory !== undefined || named.length === 0
  return hasOwn ? [onHost(source), ...named] : named
}

function inBucket(name: string, source: z.output<typeof s3>, resolve: (path: string) => string): StorePlace {
  const { bucket, region, prefix, endpoint, role, accessKey, secretKey, sessionToken } = source
  const resolved = (text: string): string =>
    text.replace(/^file:(.+)$/, (_, path: string) => `file:${resolve(path)}`)
  return {
    host: `@${name}`,
    directory: prefix.replace(/^\/|\/$/g, ''),
    s3: {
      bucket,
      region,
      ...(endpoint !== undefined && { endpoint: endpoint.replace(/\/$/, '') }),
      ...(role !== undefined && { role }),
      ...(accessKey !== undefined && { accessKey: resolved(accessKey) }),
      ...(secretKey !== undefined && { secretKey: resolved(secretKey) }),
      ...(sessionToken !== undefined && { sessionToken: resolved(sessionToken) }),
    },
  }
}
