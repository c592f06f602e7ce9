import { expect, test } from '@jest/globals'
import { backupComplaints, backupFrom, backupSchema } from './backup-settings.ts'

const s3 = { bucket: 'backups', accessKey: 'env:ID', secretKey: 'file:secret' }
const placesOf = (source: object) =>
  backupFrom(backupSchema.parse(source), (path) => `/inventory/${path}`).places

test.each([
  [{}, [{ directory: '/var/lib/quorate/backups' }]],
  [{ host: 'h4', directory: '/b' }, [{ host: 'h4', directory: '/b' }]],
  [
    { places: { far: { s3: { ...s3, prefix: '/etcd/prod/' } } } },
    [
      {
        host: '@far',
        directory: 'etcd/prod',
        s3: { ...s3, region: 'us-east-1', secretKey: 'file:/inventory/secret' },
      },
    ],
  ],
  [
    { directory: '/b', places: { near: { host: 'h5', directory: '/c', readOnly: true } } },
    [{ directory: '/b' }, { host: 'h5', directory: '/c', readOnly: true }],
  ],
])('the places of %j', (source, places) => {
  expect(placesOf(source)).toEqual(places)
})

test.each([
  [{ places: { far: {} } }, /either "s3", or "host"/],
  [{ places: { far: { s3, host: 'h4' } } }, /either "s3", or "host"/],
  [{ places: { far: { s3 }, same: { s3 } } }, /the same/],
  [{ places: { far: { s3, readOnly: true } } }, /no backup can be stored/],
  [{ continuous: true }, /needs a host or a bucket/],
  [{ keepChanges: '90d' }, /between 1m and 31d/],
  [{ snapshotEvery: '6' }, /not a valid duration/],
])('%j is refused', (source, why) => {
  expect(backupComplaints(backupSchema.parse(source))).toMatchObject([
    { message: expect.stringMatching(why) },
  ])
})

test.each([
  { secretKey: 'wJalrXUtnFEMI' },
  { prefix: '../up' },
  { endpoint: 'https://user:word@host' },
  { bucket: 's3://b' },
])('a bucket with %j is refused', (wrong) => {
  expect(backupSchema.safeParse({ places: { far: { s3: { ...s3, ...wrong } } } }).success).toBe(false)
})
