import {
  GetBucketVersioningCommand,
  ListObjectsV2Command,
  ListObjectVersionsCommand,
  type ObjectVersion as ListedVersion,
  type S3Client,
} from '@aws-sdk/client-s3'
import { httpStatusOf } from './s3-client.ts'

/** An object version or a folder. In a versioned bucket, a plain delete leaves a delete marker. */
export interface ObjectVersion {
  readonly key: string
  readonly bytes: number
  readonly modifiedMs: number
  readonly version?: string | undefined
  readonly isMarker?: true
}

type Entry = Pick<ListedVersion, 'Key' | 'Size' | 'VersionId' | 'LastModified'>

type Query = Readonly<Record<'Bucket' | 'Prefix' | 'Delimiter', string>>

/** Lists a bucket completely, or throws. */
export class BucketListing {
  /** True if the bucket may have versions that the credentials cannot list. */
  hidesVersions = false
  readonly #client: S3Client
  readonly #bucket: string
  #hasVersions = true

  constructor(client: S3Client, bucket: string) {
    this.#client = client
    this.#bucket = bucket
  }

  /** Yields the versions of each key, newest first, with delete markers last. */
  async *keys(prefix: string, after = ''): AsyncGenerator<readonly [ObjectVersion, ...ObjectVersion[]]> {
    let same: [ObjectVersion, ...ObjectVersion[]] | undefined
    for await (const page of this.#pages({ Bucket: this.#bucket, Prefix: prefix, Delimiter: '/' }, after))
      for (const entry of page.filter(({ key }) => key > after).toSorted(byKey)) {
        if (same?.[0].key === entry.key) same.push(entry)
        else {
          if (same) yield same
          same = [entry]
        }
      }
    if (same) yield same
  }

  async *#pages(query: Query, after: string): AsyncGenerator<readonly ObjectVersion[]> {
    let [KeyMarker, VersionIdMarker]: (string | undefined)[] = [after || undefined, undefined]
    const seen = new Set<string>()
    const advance = (token: string | undefined): string => {
      if (!token || seen.has(token))
        throw new Error('the server truncated the listing without returning a valid continuation token')
      seen.add(token)
      return token
    }
    while (this.#hasVersions) {
      const page = await this.#client
        .send(new ListObjectVersionsCommand({ ...query, KeyMarker, VersionIdMarker }))
        .catch((error: unknown) => this.#doWithoutVersions(error))
      if (!page) break
      const { Versions = [], DeleteMarkers = [], IsTruncated, NextKeyMarker } = page
      // Google Cloud Storage returns generations and `NextMarker`, which the SDK drops, so use its unversioned listing,
      // which is compatible. Source: https://cloud.google.com/storage/docs/xml-api/get-bucket-list.
      const hasIds = [...Versions, ...DeleteMarkers].some(({ VersionId }) => VersionId)
      this.#hasVersions = hasIds || !(Versions.length > 0 || (IsTruncated && !NextKeyMarker))
      if (!this.#hasVersions) break
      yield [
        ...Versions.map(versionOf),
        ...DeleteMarkers.map((marker) => ({ ...versionOf(marker), isMarker: true as const })),
        ...foldersIn(page),
      ]
      if (!IsTruncated) return
      advance(NextKeyMarker && `${NextKeyMarker} ${page.NextVersionIdMarker}`)
      ;[KeyMarker, VersionIdMarker] = [NextKeyMarker, page.NextVersionIdMarker]
    }
    for (let ContinuationToken: string | undefined; ;) {
      const page = await this.#client.send(
        new ListObjectsV2Command({ ...query, StartAfter: KeyMarker, ContinuationToken }),
      )
      yield [...(page.Contents ?? []).map(versionOf), ...foldersIn(page)]
      if (!page.IsTruncated) return
      ContinuationToken = advance(page.NextContinuationToken)
    }
  }

  /**
   * Falls back to unversioned listing. A store without versioning returns 501. After a 403, checks the versioning
   * status, which is absent if versioning was never enabled.
   */
  async #doWithoutVersions(refusal: unknown): Promise<undefined> {
    if (![403, 501].includes(httpStatusOf(refusal))) throw refusal
    if (httpStatusOf(refusal) === 403)
      this.hidesVersions = await this.#client
        .send(new GetBucketVersioningCommand({ Bucket: this.#bucket }))
        .then(
          ({ Status }) => Status !== undefined,
          () => true,
        )
    this.#hasVersions = false
  }
}

const versionOf = ({ Key = '', Size = 0, VersionId, LastModified }: Entry): ObjectVersion => ({
  key: Key,
  bytes: Size,
  modifiedMs: LastModified?.getTime() ?? 0,
  version: VersionId,
})

const foldersIn = (page: { CommonPrefixes?: { Prefix?: string | undefined }[] | undefined }) =>
  (page.CommonPrefixes ?? []).map(({ Prefix }) => versionOf({ Key: Prefix }))

const byKey = (a: ObjectVersion, b: ObjectVersion): number => Number(a.key > b.key) - Number(a.key < b.key)
