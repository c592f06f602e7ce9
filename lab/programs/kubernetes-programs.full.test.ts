import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { findKubernetes, hasKubernetes } from './kubernetes-programs.ts'
import { kubernetesVersion } from './pinned.ts'

const programs = ['kubelet', 'kubeadm', 'kube-apiserver']
const platform = `${process.platform}-${process.arch}`

let directory = ''
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-kubernetes-'))
})
afterEach(() => rmSync(directory, { recursive: true, force: true }))

const script = (version: string): string => `#!/bin/sh\necho Kubernetes v${version}\n`

/** Writes fake binaries that print a version into a new directory, and returns its path. */
function place(name: string, versions: Readonly<Record<string, string>>): string {
  const to = join(directory, name)
  mkdirSync(to)
  for (const [program, version] of Object.entries(versions)) {
    writeFileSync(join(to, program), script(version))
    chmodSync(join(to, program), 0o755)
  }
  return to
}

const all = (version: string) => Object.fromEntries(programs.map((program) => [program, version]))
const find = (environment: NodeJS.ProcessEnv) =>
  findKubernetes({
    environment,
    cacheDirectory: join(directory, 'cache'),
    onProgress: () => undefined,
    ways: [],
  })

test('programs on the PATH are used if they have one version of the right minor version', async () => {
  const path = place('bin', all('1.33.99'))
  expect(await find({ PATH: `${path}:/usr/bin:/bin` })).toEqual({
    version: '1.33.99',
    kubelet: join(path, 'kubelet'),
    kubeadm: join(path, 'kubeadm'),
    'kube-apiserver': join(path, 'kube-apiserver'),
  })
  expect(hasKubernetes({ PATH: path, QUORATE_CACHE: directory })).toBe(true)
})

test.each([
  ['one is missing', { kubelet: '1.33.5', kubeadm: '1.33.5' }],
  ['they are of another minor version', all('1.29.1')],
  ['they differ', { ...all('1.33.5'), kubelet: '1.33.4' }],
])('programs on the PATH are not used if %s', async (_why, versions) => {
  await expect(find({ PATH: `${place('bin', versions)}:/usr/bin:/bin` })).rejects.toThrow(
    /^Kubernetes \S+ is required.*Put kubelet, kubeadm and kube-apiserver 1\.33 on the PATH, or set QUORATE_KUBERNETES/,
  )
})

test('a given directory may have the programs packed or not', async () => {
  const from = place('given', { kubelet: kubernetesVersion })
  for (const program of programs.slice(1))
    writeFileSync(
      join(from, `${program}-${kubernetesVersion}-${platform}.gz`),
      gzipSync(script(kubernetesVersion)),
    )
  const found = await findKubernetes({
    environment: { QUORATE_KUBERNETES: from, PATH: '' },
    cacheDirectory: join(directory, 'cache'),
    onProgress: () => undefined,
  })
  expect(found.version).toBe(kubernetesVersion)
  expect(readFileSync(found.kubeadm, 'utf8')).toBe(script(kubernetesVersion))
})

test('a given directory without the programs is named, and nothing else is tried', async () => {
  const from = place('given', { kubelet: kubernetesVersion })
  await expect(
    findKubernetes({
      environment: { QUORATE_KUBERNETES: from, PATH: place('bin', all(kubernetesVersion)) },
      cacheDirectory: join(directory, 'cache'),
      onProgress: () => undefined,
    }),
  ).rejects.toThrow(
    `could not be installed (QUORATE_KUBERNETES (${from}): it contains neither kubeadm nor kubeadm-`,
  )
  await expect(find({ QUORATE_KUBERNETES: 'here' })).rejects.toThrow('must be an absolute path')
})
