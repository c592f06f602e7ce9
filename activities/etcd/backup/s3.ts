import { Readable } from 'node:stream'
import {
  AbortMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  ListMultipartUploadsCommand,
  ListObjectsV2Command,
  ListObjectVersionsCommand,
  PutObjectCommand,
  S3Client,
  S3ServiceException,
} from '@aws-sdk/client-s3'
import { Upload } from '@aws-sdk/lib-storage'
import type { S3Bucket } from '../../../dsl/inventory/backup-settings.ts'
import { isRecord } from '../../../dsl/util/json.ts'
import { authorityHint, errorCodeOf, messageOf, oneLine } from '../../../dsl/util/text.ts'
import { ActionError, InputError } from '../../common/failure.ts'
import { collect, inOrder } from '../../common/in-order.ts'
import { resolveSecret } from '../../common/redact/secret-value.ts'
import { pathIn } from './files.ts'
import { addDigest, s3Transport } from './s3-transport.ts'

/** An object, or a folder of them. A marker is what a plain delete leaves in a bucket with versions. */
interface Listed {
  readonly key: string
  readonly bytes: number
  readonly version?: string | undefined
  readonly isMarker?: true
}

/**
 * The calls to one bucket. Where it has versions, a delete marker hides nothing from them: anybody who may write can put
 * one before a locked object. Source: Amazon S3 User Guide, "Object Lock considerations".
 */
export class S3Files {
  readonly #client: S3Client
  readonly #bucket: { readonly Bucket: string }
  readonly #name: string
  readonly #signal: AbortSignal
  #hasVersions = true

  constructor(name: string, settings: S3Bucket, signal: AbortSignal) {
    const { bucket, region, endpoint, accessKey, secretKey, sessionToken } = settings
    const secret = (reference: string, key: string) => resolveSecret(reference, `${key} of the place ${name}`)
    this.#name = name
    this.#signal = signal
    this.#bucket = { Bucket: bucket }
    process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true'
    this.#client = new S3Client({
      region,
      ...(endpoint !== undefined && { endpoint, forcePathStyle: true }),
      credentials: async () => ({
        accessKeyId: await secret(accessKey, 'accessKey'),
        secretAccessKey: await secret(secretKey, 'secretKey'),
        ...(sessionToken !== undefined && { sessionToken: await secret(sessionToken, 'sessionToken') }),
      }),
      // Other stores refuse the default checksums: https://github.com/aws/aws-sdk-js-v3/issues/6810.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
      // The AWS settings of the worker's user must not lead elsewhere, such as to the metadata address.
      defaultsMode: 'legacy',
      ignoreConfiguredEndpointUrls: true,
      requestHandler: s3Transport(signal),
    })
    this.#client.middlewareStack.add(
      (next) => (call) => {
        if (hasHeaders(call.request)) addDigest(call.request)
        return next(call)
      },
      { step: 'build' },
    )
  }

  async *list(directory: string, after = ''): AsyncGenerator<string> {
    const prefix = pathIn(directory, '')
    let last: string | undefined
    try {
      for await (const { key, isMarker } of this.#entries(prefix, after && `${prefix}${after}`)) {
        if (isMarker || key === last || key === prefix) continue
        yield key.slice(prefix.length).replace(/\/$/, '')
        last = key
      }
    } catch (error) {
      throw this.#failure(`${directory || 'The top'} cannot be listed`, error)
    }
  }

  async size(key: string): Promise<number | undefined> {
    const found = await this.#versionsOf(key).catch((error: unknown) => {
      throw this.#failure(`${key} cannot be read`, error)
    })
    return found.find(({ isMarker }) => !isMarker)?.bytes
  }

  async *read(key: string): AsyncGenerator<Buffer> {
    const get = (VersionId?: string) =>
      this.#client.send(new GetObjectCommand({ ...this.#bucket, Key: key, VersionId }))
    try {
      const { Body } = await get().catch(async (error: unknown) => {
        const hidden = statusOf(error) === 404 ? await this.#versionsOf(key) : []
        const version = hidden.find(({ isMarker }) => !isMarker)?.version
        if (version === undefined) throw error
        return get(version)
      })
      if (Body instanceof Readable) yield* Body
    } catch (error) {
      throw this.#failure(`${key} cannot be read`, error)
    }
  }

  async put(key: string, content: Buffer): Promise<void> {
    await this.#client
      .send(new PutObjectCommand({ ...this.#bucket, Key: key, Body: content }))
      .catch((error: unknown) => {
        throw this.#failure(`${key} cannot be written`, error)
      })
  }

  /** 10,000 parts of 16 MiB are 156 GiB. Source: Amazon S3 User Guide, "Amazon S3 multipart upload limits". */
  async upload(key: string, content: Readable, leftovers: string): Promise<void> {
    const params = { ...this.#bucket, Key: key, Body: content }
    try {
      await this.#dropUploads(leftovers)
      await new Upload({ client: this.#client, params, partSize: 16 * 2 ** 20, queueSize: 2 }).done()
    } catch (error) {
      throw this.#failure(`${key} cannot be written`, error)
    } finally {
      content.destroy()
    }
  }

  /** Removes every version by its ID. The store refuses that for a locked one, whereas a plain delete would hide it. */
  async remove(directory: string, names: readonly string[]): Promise<boolean> {
    const removeOne = async (name: string): Promise<void> => {
      const Key = pathIn(directory, name)
      for (const { version } of await this.#versionsOf(Key))
        await this.#client.send(new DeleteObjectCommand({ ...this.#bucket, Key, VersionId: version }))
    }
    const [first, ...others] = names
    try {
      if (first !== undefined) await removeOne(first)
      await collect(inOrder(others, 8, removeOne))
      return true
    } catch (error) {
      if (isLocked(error)) return false
      throw this.#failure(`Files in ${directory || 'the top'} cannot be removed`, error)
    }
  }

  /** The parts of an upload that a killed worker began cost money, and no list of objects shows them. */
  async #dropUploads(Prefix: string): Promise<void> {
    try {
      const { Uploads = [] } = await this.#client.send(
        new ListMultipartUploadsCommand({ ...this.#bucket, Prefix }),
      )
      for (const { Key, UploadId } of Uploads.filter((one) => one.Key?.startsWith(Prefix)))
        await this.#client.send(new AbortMultipartUploadCommand({ ...this.#bucket, Key, UploadId }))
    } catch (error) {
      if (![403, 404, 501].includes(statusOf(error))) throw error
    }
  }

  /** Newest first. */
  async #versionsOf(key: string): Promise<readonly Listed[]> {
    const found: Listed[] = []
    for await (const entry of this.#entries(key, '')) {
      if (entry.key > key) break
      if (entry.key === key) found.push(entry)
    }
    return found
  }

  async *#entries(Prefix: string, after: string): AsyncGenerator<Listed> {
    const asked = { ...this.#bucket, Prefix, Delimiter: '/' }
    let [KeyMarker, VersionIdMarker]: (string | undefined)[] = [after || undefined, undefined]
    while (this.#hasVersions) {
      const page = await this.#client
        .send(new ListObjectVersionsCommand({ ...asked, KeyMarker, VersionIdMarker }))
        .catch((error: unknown) => {
          // The store has no versions, or the key may not list them.
          if (![403, 501].includes(statusOf(error))) throw error
          this.#hasVersions = false
        })
      if (!page) break
      yield* inKeyOrder(after, [
        ...(page.Versions ?? []).map(({ Key = '', Size = 0, VersionId }) => ({
          key: Key,
          bytes: Size,
          version: VersionId,
        })),
        ...(page.DeleteMarkers ?? []).map(({ Key = '', VersionId }) => ({
          key: Key,
          bytes: 0,
          version: VersionId,
          isMarker: true as const,
        })),
        ...foldersIn(page),
      ])
      if (!page.IsTruncated) return
      ;[KeyMarker, VersionIdMarker] = [page.NextKeyMarker, page.NextVersionIdMarker]
    }
    let ContinuationToken: string | undefined
    do {
      const page = await this.#client.send(
        new ListObjectsV2Command({ ...asked, StartAfter: KeyMarker, ContinuationToken }),
      )
      const objects = (page.Contents ?? []).map(({ Key = '', Size = 0 }) => ({ key: Key, bytes: Size }))
      yield* inKeyOrder(after, [...objects, ...foldersIn(page)])
      ContinuationToken = page.IsTruncated ? page.NextContinuationToken : undefined
    } while (ContinuationToken !== undefined)
  }

  #failure(what: string, cause: unknown): unknown {
    if (this.#signal.aborted) return this.#signal.reason
    if (cause instanceof ActionError || cause instanceof InputError) return cause
    const code = errorCodeOf(cause)
    const why =
      cause instanceof S3ServiceException
        ? `it answered ${statusOf(cause)} ${cause.name} (${oneLine(cause.message, 200)}).${adviceFor[cause.name] ?? ''}`
        : `${oneLine(messageOf(cause), 200) || code}${authorityHint(code)}.`
    return new ActionError(`${what} in ${this.#name} (bucket ${this.#bucket.Bucket}): ${why}`, { cause })
  }
}

const hasHeaders = (request: unknown): request is { headers: Record<string, string> } =>
  isRecord(request) && isRecord(request['headers'])

const statusOf = (error: unknown): number =>
  error instanceof S3ServiceException ? (error.$metadata.httpStatusCode ?? 0) : 0

/** Amazon and SeaweedFS answer 403, as they do to a key that may not delete. MinIO answers 400 with "WORM protected". */
const isLocked = (error: unknown): boolean =>
  statusOf(error) === 403 || (statusOf(error) === 400 && /WORM|lock/i.test(messageOf(error)))

const foldersIn = ({
  CommonPrefixes = [],
}: {
  CommonPrefixes?: { Prefix?: string | undefined }[] | undefined
}) => CommonPrefixes.map(({ Prefix = '' }) => ({ key: Prefix, bytes: 0 }))

const inKeyOrder = (after: string, entries: readonly Listed[]): readonly Listed[] =>
  entries.filter(({ key }) => key > after).toSorted((a, b) => Number(a.key > b.key) - Number(a.key < b.key))

const checkKeys = ' Check accessKey, secretKey and region in the inventory.'

const adviceFor: Readonly<Record<string, string>> = {
  InvalidAccessKeyId: checkKeys,
  SignatureDoesNotMatch: checkKeys,
  AuthorizationHeaderMalformed: checkKeys,
  PermanentRedirect: ' Correct the region in the inventory.',
  AccessDenied: ' Check the key and its rights.',
  NoSuchBucket: ' Create the bucket, or correct its name in the inventory.',
}
