import { Readable } from 'node:stream'
import {
  AbortMultipartUploadCommand,
  GetObjectCommand,
  ListMultipartUploadsCommand,
  PutObjectCommand,
  type S3Client,
} from '@aws-sdk/client-s3'
import { Upload } from '@aws-sdk/lib-storage'
import type { S3Bucket } from '../../../../dsl/inventory/backup-settings.ts'
import { ActionError, InputError } from '../../../common/failure.ts'
import { pathIn } from './files.ts'
import { createS3Client, httpStatusOf, whyRequestFailed } from './s3-client.ts'
import { BucketListing, type ObjectVersion } from './s3-list.ts'
import { removeVersions } from './s3-remove.ts'
import { isOwnBackup, originalOf } from './s3-versions.ts'

/** File operations on one bucket. */
export class S3Files {
  readonly #client: S3Client
  readonly #listing: BucketListing
  readonly #bucket: { readonly Bucket: string }
  readonly #name: string
  readonly #signal: AbortSignal
  /** Cached from the last listing: the backups, and all objects with more than one version. */
  readonly #listed = new Map<string, readonly ObjectVersion[]>()

  constructor(name: string, settings: S3Bucket, signal: AbortSignal) {
    this.#name = name
    this.#signal = signal
    this.#bucket = { Bucket: settings.bucket }
    this.#client = createS3Client(name, settings, signal)
    this.#listing = new BucketListing(this.#client, settings.bucket)
  }

  whyIncomplete(): string | undefined {
    if (!this.#listing.hidesVersions) return undefined
    return `The credentials for ${this.#name} are not allowed to list object versions. A delete marker or a later upload could hide a backup, and nothing will be pruned there. Grant s3:ListBucketVersions.`
  }

  async *list(directory: string, after = ''): AsyncGenerator<string> {
    const prefix = pathIn(directory, '')
    this.#listed.clear()
    try {
      for await (const versions of this.#listing.keys(prefix, after && `${prefix}${after}`)) {
        const [{ key }] = versions
        if (versions.length > 1 || isOwnBackup(key)) this.#listed.set(key, versions)
        if (key !== prefix && originalOf(versions)) yield key.slice(prefix.length).replace(/\/$/, '')
      }
    } catch (error) {
      throw this.#failure(`Could not list ${directory || 'the root directory'}`, error)
    }
  }

  async size(key: string): Promise<number | undefined> {
    const found = await this.#findVersion(key).catch((error: unknown) => {
      throw this.#failure(`Could not read ${key}`, error)
    })
    return found.original?.bytes
  }

  async *read(key: string): AsyncGenerator<Buffer> {
    const get = (VersionId?: string) =>
      this.#client.send(new GetObjectCommand({ ...this.#bucket, Key: key, VersionId }))
    const getOriginal = async () => {
      const { original, isAlone } = await this.#findVersion(key)
      return get(isAlone ? undefined : original?.version)
    }
    try {
      const { Body } = await (this.#listed.has(key) || isOwnBackup(key)
        ? getOriginal()
        : get().catch((error: unknown) =>
            httpStatusOf(error) === 404 ? getOriginal() : Promise.reject(error),
          ))
      if (Body instanceof Readable) yield* Body
    } catch (error) {
      throw this.#failure(`Could not read ${key}`, error)
    }
  }

  async put(key: string, content: Buffer): Promise<void> {
    this.#listed.clear()
    await this.#client
      .send(new PutObjectCommand({ ...this.#bucket, Key: key, Body: content }))
      .catch((error: unknown) => {
        throw this.#failure(`Could not write ${key}`, error)
      })
  }

  /**
   * Uploads up to 156 GiB (10,000 parts of 16 MiB). Source: Amazon S3 User Guide, "Amazon S3 multipart upload limits".
   */
  async upload(key: string, content: Readable, leftovers: string): Promise<void> {
    this.#listed.clear()
    const params = { ...this.#bucket, Key: key, Body: content }
    try {
      await this.#dropUploads(leftovers)
      await new Upload({ client: this.#client, params, partSize: 16 * 2 ** 20, queueSize: 2 }).done()
    } catch (error) {
      throw this.#failure(`Could not write ${key}`, error)
    } finally {
      content.destroy()
    }
  }

  /**
   * Removes all versions of the files. A single listing finds them, so the names should be close together in sort
   * order.
   */
  async remove(directory: string, names: readonly string[]): Promise<boolean> {
    const keys = new Set(names.map((name) => pathIn(directory, name)).toSorted())
    const [first = '', last = ''] = [[...keys].at(0), [...keys].at(-1)]
    const versions: ObjectVersion[] = []
    this.#listed.clear()
    try {
      for await (const found of this.#listing.keys(pathIn(directory, ''), first.slice(0, -1))) {
        if (keys.has(found[0].key)) versions.push(...found)
        if (found[0].key >= last) break
      }
      const why = this.whyIncomplete()
      if (why !== undefined) throw new ActionError(why)
      return await removeVersions(this.#client, this.#bucket.Bucket, versions)
    } catch (error) {
      throw this.#failure(`Could not remove files from ${directory || 'the root directory'}`, error)
    }
  }

  /** Aborts multipart uploads left by a killed worker. Their parts cost money but do not appear in object listings. */
  async #dropUploads(Prefix: string): Promise<void> {
    try {
      const { Uploads = [] } = await this.#client.send(
        new ListMultipartUploadsCommand({ ...this.#bucket, Prefix }),
      )
      for (const { Key, UploadId } of Uploads.filter((one) => one.Key?.startsWith(Prefix)))
        await this.#client.send(new AbortMultipartUploadCommand({ ...this.#bucket, Key, UploadId }))
    } catch (error) {
      if (![403, 404, 501].includes(httpStatusOf(error))) throw error
    }
  }

  async #findVersion(key: string) {
    let known = this.#listed
    if (!known.has(key)) {
      known = new Map()
      for await (const versions of this.#listing.keys(key)) {
        known.set(versions[0].key, versions)
        if (versions[0].key >= `${key}.json`) break
      }
    }
    const versions = known.get(key) ?? []
    return { original: originalOf(versions, known.get(`${key}.json`)), isAlone: versions.length === 1 }
  }

  #failure(what: string, cause: unknown): unknown {
    if (this.#signal.aborted) return this.#signal.reason
    if (cause instanceof ActionError || cause instanceof InputError) return cause
    const where = `${this.#name} (bucket ${this.#bucket.Bucket})`
    return new ActionError(`${what} in ${where}: ${whyRequestFailed(cause)}`, { cause })
  }
}
