import type { Inventory } from '../../../../dsl/inventory/inventory.ts'
import { workersMachine } from '../../../../dsl/inventory/workers-machine.ts'
import { InputError } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import type { SystemClients } from '../../../engine/action/action.ts'
import { type BucketFiles, workerFiles } from './files.ts'
import type { S3Files } from './s3.ts'

/** A callback that runs before each change to a bucket. If the callback throws, the change is not made. */
export type BucketObserver = (change: {
  readonly host: string
  readonly call: string
  readonly request: string
}) => void

/** Returns an accessor for the buckets in an inventory, and for the worker's own files. The AWS SDK is loaded on first use. */
export function bucketsOf(inventory: Inventory, observe: BucketObserver): SystemClients['bucket'] {
  return (cluster, place, signal): BucketFiles => {
    const isWorker = place === workersMachine
    const settings = isWorker ? undefined : bucketNamed(inventory, cluster, place)
    let opened: Promise<BucketFiles | S3Files> | undefined
    const open = () =>
      (opened ??= settings
        ? import('./s3.ts').then((s3) => new s3.S3Files(place, settings, signal))
        : Promise.resolve(workerFiles))
    const change = (call: string, request: string) => {
      observe({ host: place, call, request })
      return open()
    }
    return {
      label: (path) => (isWorker ? workerFiles.label(path) : `${path} in ${place}`),
      size: async (path) => (await open()).size(path),
      async *read(path) {
        yield* (await open()).read(path)
      },
      async *list(directory, after) {
        yield* (await open()).list(directory, after)
      },
      whyIncomplete: async () => (await open()).whyIncomplete?.(),
      put: async (path, content) => (await change('write', path)).put(path, content),
      upload: async (path, content, leftovers) =>
        (await change('write', path)).upload(path, content, leftovers),
      remove: async (directory, names) => (await change('remove', names.join(' '))).remove(directory, names),
    }
  }
}

function bucketNamed(inventory: Inventory, cluster: string, place: string) {
  const places = clusterNamed(inventory, cluster).backup?.places ?? []
  const settings = places.find(({ host }) => host === place)?.s3
  if (settings !== undefined) return settings
  const known = places.flatMap(({ host, s3 }) => (s3 ? [host] : [])).join(', ') || 'none'
  throw new InputError(`${cluster} has no bucket ${place} under backup.places. Known buckets: ${known}.`)
}
