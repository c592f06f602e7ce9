import {
  type _Error as Denial,
  DeleteObjectCommand,
  DeleteObjectsCommand,
  HeadObjectCommand,
  type S3Client,
} from '@aws-sdk/client-s3'
import { messageOf } from '../../../../dsl/util/text.ts'
import { collect, inOrder } from '../../../common/in-order.ts'
import { httpStatusOf } from './s3-client.ts'
import type { ObjectVersion } from './s3-list.ts'

/** Source: Amazon S3 API reference, DeleteObjects. */
const mostInRequest = 1000

/**
 * Deletes object versions by ID. The store refuses to delete a locked version by ID, whereas a plain delete would hide
 * the version. Returns false after the first batch that contains a locked version. Throws if a delete is rejected for
 * another reason.
 */
export async function removeVersions(
  client: S3Client,
  Bucket: string,
  versions: readonly ObjectVersion[],
): Promise<boolean> {
  for (let at = 0; at < versions.length; at += mostInRequest) {
    const batch = versions.slice(at, at + mostInRequest)
    const [denied] = await removeBatch(client, Bucket, batch)
    if (denied === undefined) continue
    if (await isLocked(client, Bucket, denied)) return false
    throw new Error(
      `deleting ${denied.Key} was denied (${denied.Message}). Grant s3:DeleteObject and s3:DeleteObjectVersion, plus s3:GetObjectRetention if object lock is enabled`,
    )
  }
  return true
}

async function removeBatch(
  client: S3Client,
  Bucket: string,
  versions: readonly ObjectVersion[],
): Promise<readonly Denial[]> {
  const Objects = versions.map(({ key, version }) => ({ Key: key, VersionId: version }))
  const removeOne = (object: (typeof Objects)[number]): Promise<Denial[]> =>
    client.send(new DeleteObjectCommand({ Bucket, ...object })).then(
      () => [],
      (error: unknown) => {
        if (![400, 403].includes(httpStatusOf(error))) throw error
        return [{ ...object, Message: messageOf(error) }]
      },
    )
  try {
    return (
      (await client.send(new DeleteObjectsCommand({ Bucket, Delete: { Objects, Quiet: true } }))).Errors ?? []
    )
  } catch (error) {
    // Not every store supports batch deletes.
    if (![400, 403, 404, 405, 501].includes(httpStatusOf(error))) throw error
    const [first, ...others] = Objects
    const denied = first ? await removeOne(first) : []
    return denied.length > 0 ? denied : (await collect(inOrder(others, 8, removeOne))).flat()
  }
}

/** Amazon S3 and MinIO mention the lock in the error. SeaweedFS returns the same error as for missing permissions. */
async function isLocked(client: S3Client, Bucket: string, { Key, VersionId, Message }: Denial) {
  if (/WORM|object lock/i.test(Message ?? '')) return true
  const head = await client.send(new HeadObjectCommand({ Bucket, Key, VersionId }))
  return (
    head.ObjectLockLegalHoldStatus === 'ON' || (head.ObjectLockRetainUntilDate?.getTime() ?? 0) > Date.now()
  )
}
