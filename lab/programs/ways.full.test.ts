import { createHash } from 'node:crypto'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { zipSync } from 'fflate'
import { pack } from 'tar-stream'
import { createDownloader } from './download.ts'
import { goToolchainMethod } from './go-build.ts'
import {
  etcdRelease,
  etcdVersions,
  goToolchain,
  kubernetesVersion,
  synapseVersion,
  temporalServerVersion,
  temporalUiVersion,
  temporalRelease,
  temporalTestServerWheel,
  temporalWheel,
} from './pinned.ts'
import { releaseArchiveMethod, wheelMethod } from './ways.ts'

const PROGRAM = new TextEncoder().encode('#!/bin/sh\necho tool\n')
const wheelFile = zipSync({ 'tool-1.0.data/scripts/tool': PROGRAM, 'tool-1.0.dist-info/METADATA': PROGRAM })
const wheel = { project: 'tool-bin', version: '1.0', tag: 'any', sha256: sha256(wheelFile) }

let server: Server
let base = ''
let directory = ''
let requests: string[] = []
let pages: Record<string, Uint8Array | string> = {}

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-ways-test-'))
  requests = []
  server = createServer((request, response) => {
    requests.push(request.url ?? '')
    const page = pages[request.url ?? '']
    if (page === undefined) response.writeHead(404)
    response.end(page)
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  base = `http://127.0.0.1:${portOf(server)}`
})

afterEach(async () => {
  server.closeAllConnections()
  await new Promise((resolve) => server.close(resolve))
  rmSync(directory, { recursive: true })
})

test.each([
  [
    'a tar.gz',
    tar({ 'tool-v1/README.md': 'read me', 'tool-v1/tool': new TextDecoder().decode(PROGRAM) }).then(gzipSync),
  ],
  ['a zip', zipSync({ 'tool-v1/README.md': PROGRAM, 'tool-v1/tool': PROGRAM })],
])('a release that is %s is checked and unpacked, executable', async (_kind, archive) => {
  await release(await archive).install(directory, () => undefined)
  expect(readdirSync(directory)).toEqual(['tool'])
  expect(readFileSync(join(directory, 'tool'))).toEqual(Buffer.from(PROGRAM))
  expect(statSync(join(directory, 'tool')).mode & 0o777).toBe(0o755)
})

test.each([256, 512])('a release needs its pinned SHA-%d, and no published one is read', async (bits) => {
  const digest = createHash(`sha${bits}`).update(wheelFile).digest('hex')
  await expect(
    release(zipSync({ tool: PROGRAM }), digest).install(directory, () => undefined),
  ).rejects.toThrow(`tool.archive was rejected: its SHA-${bits} is`)
  expect([readdirSync(directory), requests]).toEqual([[], ['/tool.archive']])
  await release(wheelFile, digest).install(directory, () => undefined)
  expect(readdirSync(directory)).toEqual(['tool'])
})

test('refuses an archive that is incomplete or does not contain the program', async () => {
  await expect(release(zipSync({ other: PROGRAM })).install(directory, () => undefined)).rejects.toThrow(
    'the archive does not contain tool',
  )
  const cutOff = gzipSync((await tar({ tool: 'x'.repeat(2000) })).subarray(0, 1024))
  await expect(release(cutOff).install(directory, () => undefined)).rejects.toThrow('truncated or corrupted')
})

test('Go is unpacked only if every name and content has the pinned digest', async () => {
  const [go, goMod] = ['golang.org/toolchain@v1/bin/go', 'golang.org/toolchain@v1/src/_go.mod']
  const lines = `${sha256(PROGRAM)}  ${go}\n${sha256(PROGRAM)}  ${goMod}\n`
  const sum = `h1:${createHash('sha256').update(lines).digest('base64')}`
  const install = (files: Record<string, Uint8Array>) => {
    pages = { '/go.zip': zipSync(files) }
    return goToolchainMethod({ url: `${base}/go.zip`, sum }, createDownloader()).install(directory, () => {})
  }
  await expect(install({ [go]: wheelFile, [goMod]: PROGRAM })).rejects.toThrow('was rejected')
  await expect(install({ [go]: PROGRAM, [goMod]: PROGRAM, more: PROGRAM })).rejects.toThrow('was rejected')
  expect(readdirSync(directory)).toEqual([])
  await install({ [goMod]: PROGRAM, [go]: PROGRAM })
  expect(statSync(join(directory, 'bin/go')).mode & 0o100).toBe(0o100)
  expect(readdirSync(join(directory, 'src'))).toEqual(['go.mod'])
})

test('extracts the wheel with the pinned checksum', async () => {
  pages = { '/pypi/tool-bin/1.0/json': index(wheel.sha256), '/files/wheel': wheelFile }
  const lines: string[] = []
  await wheelMethod(wheel, ['tool'], createDownloader(), base).install(directory, (line) => lines.push(line))
  expect(readFileSync(join(directory, 'tool'))).toEqual(Buffer.from(PROGRAM))
  expect(lines).toEqual(['downloading tool.whl (3 MB)'])
})

test('refuses a wheel with another checksum than the index says', async () => {
  pages = { '/pypi/tool-bin/1.0/json': index(wheel.sha256), '/files/wheel': zipSync({ tool: PROGRAM }) }
  await expect(
    wheelMethod(wheel, ['tool'], createDownloader(), base).install(directory, () => undefined),
  ).rejects.toThrow('tool.whl was rejected')
  expect(readdirSync(directory)).toEqual([])
})

test('refuses an index without the pinned file', async () => {
  pages = { '/pypi/tool-bin/1.0/json': index('0'.repeat(64)) }
  await expect(
    wheelMethod(wheel, ['tool'], createDownloader(), base).install(directory, () => undefined),
  ).rejects.toThrow('lists no file with the SHA-256')
  expect(requests).toEqual(['/pypi/tool-bin/1.0/json'])
})

test('waits only once for a server that does not answer', async () => {
  server.removeAllListeners('request')
  server.on('request', (request) => requests.push(request.url ?? ''))
  const downloader = createDownloader({ answerTimeoutMs: 1500 })
  await expect(downloader.bytes(`${base}/a`)).rejects.toThrow('(timeout after 1.5 s)')
  await expect(downloader.bytes(`${base}/b`)).rejects.toThrow('(timeout after 1.5 s)')
  expect(requests).toEqual(['/a'])
})

test('fails when a server pauses too long or sends too much', async () => {
  server.removeAllListeners('request')
  server.on('request', (_request, response) => response.writeHead(200).write('half'))
  await expect(createDownloader({ stallTimeoutMs: 200 }).bytes(base)).rejects.toThrow(
    'sent nothing for 0.2 s',
  )
  await expect(createDownloader({ limitBytes: 3 }).bytes(base)).rejects.toThrow('sent more than 3 bytes')
})

test('reports a refused connection', async () => {
  server.close()
  await expect(createDownloader().bytes(base)).rejects.toThrow(
    /no response from 127.0.0.1:\d+ \(ECONNREFUSED\)/,
  )
  server.listen(0, '127.0.0.1')
})

test.each(['linux-x64', 'linux-arm64', 'darwin-x64', 'darwin-arm64'])(
  '%s is covered by every source',
  (platform) => {
    expect(temporalWheel(platform)?.sha256).toMatch(/^[0-9a-f]{64}$/)
    expect(temporalTestServerWheel(platform)?.sha256).toMatch(/^[0-9a-f]{64}$/)
    expect(temporalRelease('1.9.1', platform)?.url).toMatch(
      /temporal_cli_1\.9\.1_(linux|darwin)_(amd64|arm64)\.tar\.gz$/,
    )
    expect(goToolchain(platform, 'http://mirror/go/,direct')?.url).toMatch(
      /^http:\/\/mirror\/go\/golang\.org\/toolchain\/@v\/v0\.0\.1-go[\d.]+(linux|darwin)-(amd64|arm64)\.zip$/,
    )
  },
)

test.each([
  ...(['3.5', '3.6', '3.7'] as const).map((minor) => [
    'etcd',
    'go.etcd.io/etcd/server/v3',
    etcdVersions[minor],
  ]),
  ['kubernetes', 'k8s.io/kubernetes', kubernetesVersion],
  ['temporal-server', 'go.temporal.io/server', temporalServerVersion],
  ['temporal-ui', 'github.com/temporalio/ui-server/v2', temporalUiVersion],
])('the go.sum of %s pins %s %s', (name, module, version) => {
  const sums = readFileSync(join(__dirname, 'go', `${name}-${version}`, 'go.sum'), 'utf8')
  expect(sums).toContain(`${module} v${version} h1:`)
})

test('the requirements pin Synapse', () => {
  const text = readFileSync(join(__dirname, 'synapse-requirements.txt'), 'utf8')
  expect(text).toContain(`matrix-synapse==${synapseVersion} \\\n    --hash=sha256:`)
})

test('reports a platform without releases', async () => {
  expect([temporalWheel('sunos-x64'), etcdRelease('3.6.16', 'sunos-x64')]).toEqual([undefined, undefined])
  await expect(
    releaseArchiveMethod(undefined, ['tool'], createDownloader()).install(directory, () => undefined),
  ).rejects.toThrow('no digest')
})

function release(archive: Uint8Array, digest = sha256(archive)) {
  pages = { '/tool.archive': archive }
  return releaseArchiveMethod({ url: `${base}/tool.archive`, digest }, ['tool'], createDownloader())
}

function index(sum: string): string {
  return JSON.stringify({
    urls: [
      { url: `${base}/other`, filename: 'other.whl', size: 1, digests: { sha256: '1'.repeat(64) } },
      { url: `${base}/files/wheel`, filename: 'tool.whl', size: 3_000_000, digests: { sha256: sum } },
    ],
  })
}

function portOf(server: Server): number {
  const address = server.address()
  if (address === null || typeof address === 'string') throw new Error('the server does not listen on a port')
  return address.port
}

function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}

/** Builds a tar archive: each file's header and content in 512-byte blocks, then two empty blocks. */
function tar(files: Readonly<Record<string, string>>): Promise<Buffer> {
  const archive = pack()
  for (const [name, content] of Object.entries(files)) archive.entry({ name }, content)
  archive.finalize()
  return buffer(archive)
}
