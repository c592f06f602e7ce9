import { execFile } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, test } from '@jest/globals'

// A short command spends most of its time loading code, so these tests limit how much is loaded.

test('`--help` loads one file of code, without any package', async () => {
  const { packages, parts, bytes } = await loadedBy(['--help'])
  expect(packages).toEqual([])
  // The entry point, the code, and the bundler's helpers, which are shared with the S3 client.
  expect(parts).toBe(3)
  expect(bytes).toBeLessThan(350_000)
})

test('`lint` loads no client and no action', async () => {
  const { packages, bytes } = await loadedBy(['lint', 'runbooks/etcd-inspect.yaml'])
  expect(packages).toEqual([])
  expect(bytes).toBeLessThan(1_600_000)
})

test('`run` loads the client for Temporal from a few files', async () => {
  const refusing = createServer((socket) => socket.destroy())
  await new Promise<void>((listening) => refusing.listen(0, '127.0.0.1', listening))
  const address = refusing.address()
  const port = typeof address === 'object' && address !== null ? address.port : 0
  try {
    const { packages, parts, bytes } = await loadedBy(['run', 'etcd-inspect', '-c', 'demo'], {
      TEMPORAL_ADDRESS: `127.0.0.1:${port}`,
    })
    expect(packages).toEqual([])
    expect(parts).toBeLessThan(45)
    expect(bytes).toBeGreaterThan(2_000_000)
    expect(bytes).toBeLessThan(4_900_000)
  } finally {
    refusing.close()
  }
})

test('the bill of materials lists bundled and installed packages, and no tools', () => {
  const { components } = JSON.parse(readFileSync(resolve('dist/sbom.cdx.json'), 'utf8'))
  const names = components.map(({ name }: { name: string }) => name)
  const noticed = readFileSync(resolve('dist/NOTICES.txt'), 'utf8').match(/(?<=^==== )\S+/gm) ?? []
  const shipped = ['@temporalio/worker', 'openid-client', 'ssh2', 'asn1', ...noticed]
  expect(shipped.filter((name) => !names.includes(name))).toEqual([])
  expect(names).not.toContain('jest')
})

interface Loaded {
  /** The files from node_modules. */
  readonly packages: readonly string[]
  /** The number of files from dist/command. `bytes` is their total size. */
  readonly parts: number
  readonly bytes: number
}

/** Runs a command and returns the files that Node loaded for it. */
async function loadedBy(
  args: readonly string[],
  settings: Readonly<Record<string, string>> = {},
): Promise<Loaded> {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-loaded-'))
  const coverage = join(directory, 'coverage')
  const env = { ...process.env, ...settings, QUORATE_HOME: directory, NODE_V8_COVERAGE: coverage }
  try {
    await new Promise<void>((ended) => {
      execFile(process.execPath, [resolve('cli/bootstrap.mjs'), ...args], { env }, () => ended())
    })
    const [report = ''] = readdirSync(coverage)
    const { result }: { readonly result: readonly { readonly url: string }[] } = JSON.parse(
      readFileSync(join(coverage, report), 'utf8'),
    )
    const files = result.filter(({ url }) => url.startsWith('file:')).map(({ url }) => fileURLToPath(url))
    const parts = files.filter((file) => file.startsWith(resolve('dist/command')))
    return {
      packages: files.filter((file) => file.includes('node_modules')),
      parts: parts.length,
      bytes: parts.reduce((sum, file) => sum + statSync(file).size, 0),
    }
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}
