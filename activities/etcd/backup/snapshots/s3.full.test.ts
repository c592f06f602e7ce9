import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals'
import type { S3Bucket } from '../../../../dsl/inventory/backup-settings.ts'
import { collect } from '../../../common/in-order.ts'
import { S3Files } from './s3.ts'

/** Uses a mock server on loopback to test responses that SeaweedFS and Garage never return. */

type Answer = string | readonly [status: number, body: string] | undefined
let answer: (query: URLSearchParams, request: IncomingMessage) => Answer
const requests: string[] = []
const server = createServer((request, response) => {
  requests.push(`${request.method} ${request.url}`)
  const given = answer(new URL(request.url ?? '', 'http://x').searchParams, request) ?? [500, '']
  const [status, body] = typeof given === 'string' ? [200, given] : given
  request.resume().on('end', () => response.writeHead(status, { connection: 'close' }).end(body))
})
const directory = mkdtempSync(join(tmpdir(), 'quorate-s3-'))
let endpoint = ''

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  writeFileSync(join(directory, 'key'), 'a-key-of-the-stand-in')
})
afterEach(() => void (requests.length = 0))
afterAll(() => {
  server.close()
  rmSync(directory, { recursive: true })
})

const key = `file:${join(directory, 'key')}`
const bucket = (access: Partial<S3Bucket> = { accessKey: key, secretKey: key }) =>
  new S3Files('@s', { bucket: 'b', region: 'r', endpoint, ...access }, new AbortController().signal)

const page = (inside: string, more = '') =>
  `<Result><IsTruncated>${more !== ''}</IsTruncated>${more}${inside}</Result>`
const object = (name: string) => `<Contents><Key>${name}</Key><Size>1</Size></Contents>`
const version = (name: string, id: string, second = 0) =>
  `<Version><Key>${name}</Key><VersionId>${id}</VersionId><Size>1</Size><LastModified>2027-01-01T00:00:0${second}Z</LastModified></Version>`
const denied = [403, '<Error><Code>AccessDenied</Code><Message>Access Denied</Message></Error>'] as const

test("Google's pages of versions lead to its plain list", async () => {
  answer = (query) => {
    if (query.has('versions'))
      return page('<Version><Key>a</Key><Generation>1</Generation></Version>', '<NextMarker>a</NextMarker>')
    return query.has('continuation-token')
      ? page(object('b'))
      : page(object('a'), '<NextContinuationToken>t</NextContinuationToken>')
  }
  expect(await collect(bucket().list(''))).toEqual(['a', 'b'])
})

test.each<[string, typeof answer]>([
  ['versions without a marker', () => page(version('a', '1'), ' ')],
  ['versions with the same marker', () => page(version('a', '1'), '<NextKeyMarker>a</NextKeyMarker>')],
  ['objects without a token', (query) => (query.has('versions') ? [501, ''] : page(object('a'), ' '))],
])('a list that is cut short is an error: %s', async (_what, given) => {
  answer = given
  await expect(collect(bucket().list(''))).rejects.toThrow(/truncated the listing/)
})

test.each([
  [denied, true],
  ['<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>', true],
  ['<VersioningConfiguration/>', false],
])('a denied list of versions is told, unless the bucket has none (%#)', async (versioning, isTold) => {
  answer = (query) =>
    query.has('versions') ? denied : query.has('versioning') ? versioning : page(object('a'))
  const files = bucket()
  expect([await collect(files.list('')), files.whyIncomplete() !== undefined]).toEqual([['a'], isTold])
})

test('2,500 objects go with one list and three requests', async () => {
  const names = Array.from({ length: 2500 }, (_, at) => `n${1000 + at}`)
  answer = (query) =>
    query.has('delete') ? '<DeleteResult/>' : page(names.map((name) => version(name, '1')).join(''))
  expect([await bucket().remove('', names), requests.length]).toEqual([true, 4])
})

test.each([
  ['Access Denied because object protected by object lock.', false],
  ['Access Denied', expect.objectContaining({ message: expect.stringContaining('s3:DeleteObject') })],
])('only a lock is a reason to keep an object silently: %s', async (message, outcome) => {
  answer = (query, { method }) => {
    if (query.has('delete'))
      return `<DeleteResult><Error><Key>a</Key><VersionId>1</VersionId><Message>${message}</Message></Error></DeleteResult>`
    return method === 'HEAD' ? '' : page(version('a', '1'))
  }
  expect(
    await bucket()
      .remove('', ['a'])
      .catch((error: unknown) => error),
  ).toEqual(outcome)
})

test('an upload over a backup hides nothing, but that of a retry counts', async () => {
  const file = 'demo-r000000000002-0123456789.db.age'
  const versions = [
    version(file, 'forged', 9),
    version(file, 'retry', 3),
    version(file, 'first', 1),
    version(`${file}.json`, 'forged', 9),
    version(`${file}.json`, 'true', 4),
  ]
  answer = (query) => (query.has('versions') ? page(versions.join('')) : (query.get('versionId') ?? 'latest'))
  const read = async (name: string) => Buffer.concat(await collect(bucket().read(name))).toString()
  expect([await read(file), await read(`${file}.json`)]).toEqual(['retry', 'true'])
})

const role = (id: string) => ({
  AccessKeyId: id,
  SecretAccessKey: 'the-secret-of-a-role',
  Token: 'the-token-of-a-role',
  Expiration: new Date(Date.now() + 60_000).toISOString(),
})

test.each([
  ['instance', 'AWS_EC2_METADATA_SERVICE_ENDPOINT', 'INSTANCE'],
  ['pod', 'AWS_CONTAINER_CREDENTIALS_FULL_URI', 'CONTAINER'],
  ['pod', 'AWS_WEB_IDENTITY_TOKEN_FILE', 'IDENTITY'],
  [undefined, 'AWS_CONTAINER_CREDENTIALS_FULL_URI', 'a-key-of-the-stand-in'],
] as const)('the role %s with %s signs as %s', async (given, variable, id) => {
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name]
  // Point every credential provider at the mock server, so that no failure can reach a real endpoint.
  Object.assign(process.env, {
    AWS_EC2_METADATA_SERVICE_ENDPOINT: endpoint,
    AWS_CONTAINER_CREDENTIALS_FULL_URI: `${endpoint}/container`,
    AWS_ENDPOINT_URL_STS: `${endpoint}/sts`,
    AWS_ROLE_ARN: 'arn:aws:iam::000000000000:role/backups',
    ...(variable.endsWith('FILE') && { [variable]: join(directory, 'key') }),
  })
  answer = (_query, { url = '', headers }) => {
    if (url === '/latest/api/token') return 'session'
    if (url === '/latest/meta-data/iam/security-credentials/') return 'backups'
    if (url === '/latest/meta-data/iam/security-credentials/backups') return JSON.stringify(role('INSTANCE'))
    if (url === '/container') return JSON.stringify(role('CONTAINER'))
    if (!url.startsWith('/sts'))
      return page(version(/Credential=([^/]+)/.exec(headers.authorization ?? '')?.[1] ?? '', '1'))
    const { Token, ...others } = role('IDENTITY')
    const fields = Object.entries({ ...others, SessionToken: Token }).map(
      ([name, text]) => `<${name}>${text}</${name}>`,
    )
    return `<Response><AssumeRoleWithWebIdentityResult><Credentials>${fields.join('')}</Credentials></AssumeRoleWithWebIdentityResult></Response>`
  }
  expect(await collect(bucket(given && { role: given }).list(''))).toEqual([id])
  expect(requests.length > 1).toBe(given !== undefined)
})
