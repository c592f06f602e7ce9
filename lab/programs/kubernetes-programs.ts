import { createReadStream, createWriteStream, existsSync } from 'node:fs'
import { chmod, copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { isAbsolute, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import { z } from 'zod'
import { BinaryMissingError, cacheDirectory } from './binaries.ts'
import { assertSha256, createDownloader, type Downloader } from './download.ts'
import { installOnce, isExecutable, type ProgramSet } from './install.ts'
import { kubernetesNeedsGo, kubernetesRelease, kubernetesVersion } from './pinned.ts'
import { checkVersion, printedVersion, programOnPath } from './program.ts'
import { runCommand } from './run-command.ts'
import { goEnvironment, type OnProgress, type InstallMethod } from './ways.ts'

/** The programs of one Kubernetes version, as absolute paths. */
export interface KubernetesPrograms {
  /** The full version, such as `1.33.5`. */
  readonly version: string
  readonly kubelet: string
  readonly kubeadm: string
  readonly 'kube-apiserver': string
}

export interface KubernetesFinderOptions {
  readonly cacheDirectory?: string
  /** By default `PATH` and `QUORATE_KUBERNETES` of this process. */
  readonly environment?: NodeJS.ProcessEnv
  readonly onProgress?: OnProgress
  /** False never builds the programs, which takes half an hour. Default true. */
  readonly build?: boolean
  /** Tests replace the ways to install the programs. */
  readonly ways?: readonly InstallMethod[]
}

/**
 * Finds kubelet, kubeadm and kube-apiserver. They come from the directory in `QUORATE_KUBERNETES` if it is set. Else they
 * come from the PATH, the official release, or a build with Go. Throws `BinaryMissingError` when none has them.
 */
export async function findKubernetes(options: KubernetesFinderOptions = {}): Promise<KubernetesPrograms> {
  const environment = options.environment ?? process.env
  const given = environment['QUORATE_KUBERNETES'] ?? ''
  if (given !== '' && !isAbsolute(given))
    throw new BinaryMissingError(
      `QUORATE_KUBERNETES is "${given}", but must be an absolute path: set it to one, or unset it.`,
    )
  const onPath = given === '' ? await kubernetesOnPath(environment['PATH'] ?? '') : undefined
  if (onPath !== undefined) return onPath
  const version = kubernetesVersion
  const set: ProgramSet = {
    name: nameInCache,
    title: `Kubernetes ${version}`,
    programs,
    ways: options.ways ?? waysFor(given, options.build ?? true),
    check: async (directory) => {
      for (const program of programs)
        await checkVersion(join(directory, program), versionArguments[program], version)
    },
  }
  const onProgress = options.onProgress ?? ((line: string) => process.stderr.write(`${line}\n`))
  const result = await installOnce(set, {
    cacheDirectory: options.cacheDirectory ?? cacheDirectory(),
    onProgress,
  })
  if (result.kind === 'installed') return programsAt(version, (program) => join(result.directory, program))
  throw new BinaryMissingError(
    `Kubernetes ${version} is needed, but could not be installed (${result.reasons.join('; ')}): put ${names} ${minor} on the PATH, or set QUORATE_KUBERNETES to a directory with them, and try again.`,
  )
}

/** Returns true if `findKubernetes` needs neither the network nor a build. */
export function hasKubernetes(environment: NodeJS.ProcessEnv = process.env): boolean {
  const { QUORATE_KUBERNETES: given = '', PATH: path = '' } = environment
  const cached = join(cacheDirectory(environment), nameInCache)
  const all = (at: (program: Program) => string | undefined) =>
    programs.every((program) => isExecutable(at(program) ?? ''))
  return (
    given !== '' || all((program) => join(cached, program)) || all((program) => programOnPath(program, path))
  )
}

function waysFor(given: string, build: boolean): readonly InstallMethod[] {
  if (given !== '') return [directoryWay(given)]
  return [releaseWay(createDownloader()), ...(build ? [goWay] : [])]
}

type Program = Exclude<keyof KubernetesPrograms, 'version'>

const programs = ['kubelet', 'kubeadm', 'kube-apiserver'] as const satisfies readonly Program[]
const names = 'kubelet, kubeadm and kube-apiserver'
const minor = kubernetesVersion.replace(/\.\d+$/, '')
const PLATFORM = `${process.platform}-${process.arch}`
const nameInCache = `kubernetes-${kubernetesVersion}-${PLATFORM}`

const versionArguments: Readonly<Record<Program, readonly string[]>> = {
  kubelet: ['--version'],
  kubeadm: ['version', '--output=short'],
  'kube-apiserver': ['--version'],
}

function programsAt(version: string, pathOf: (program: Program) => string): KubernetesPrograms {
  return {
    version,
    kubelet: pathOf('kubelet'),
    kubeadm: pathOf('kubeadm'),
    'kube-apiserver': pathOf('kube-apiserver'),
  }
}

/** Returns the programs on the PATH if all have the same version, and its minor version is the pinned one. */
async function kubernetesOnPath(path: string): Promise<KubernetesPrograms | undefined> {
  const paths = programs.map((program) => programOnPath(program, path) ?? '')
  if (paths.includes('')) return undefined
  const versions = await Promise.all(
    programs.map((program, index) => printedVersion(paths[index] ?? '', versionArguments[program])),
  )
  const [version] = versions
  if (version === undefined || !version.startsWith(`${minor}.`)) return undefined
  if (versions.some((each) => each !== version)) return undefined
  return programsAt(version, (program) => paths[programs.indexOf(program)] ?? '')
}

/** Copies the programs from a directory. It has each as `kubelet`, or packed as `kubelet-1.33.5-linux-x64.gz`. */
export function directoryWay(from: string): InstallMethod {
  return {
    name: `QUORATE_KUBERNETES (${from})`,
    async install(directory) {
      for (const program of programs) {
        const target = join(directory, program)
        const packed = join(from, `${program}-${kubernetesVersion}-${PLATFORM}.gz`)
        if (existsSync(packed))
          await pipeline(createReadStream(packed), createGunzip(), createWriteStream(target))
        else if (existsSync(join(from, program))) await copyFile(join(from, program), target)
        else throw new Error(`it has neither ${program} nor ${program}-${kubernetesVersion}-${PLATFORM}.gz`)
        await chmod(target, 0o755)
      }
    },
  }
}

/** Downloads the programs of the official release, and compares each with its published checksum. */
export function releaseWay(downloader: Downloader): InstallMethod {
  return {
    name: 'the official release',
    async install(directory, onProgress) {
      for (const program of programs) {
        const url = kubernetesRelease(program, kubernetesVersion, PLATFORM)
        if (url === undefined) throw new Error('there is none for this platform')
        const sum = new TextDecoder().decode(await downloader.bytes(`${url}.sha256`)).trim()
        onProgress(`downloading ${program}`)
        const content = await downloader.bytes(url)
        assertSha256(content, sum, program)
        await writeFile(join(directory, program), content, { mode: 0o755 })
      }
    },
  }
}

/**
 * Builds the programs with Go. go.mod of Kubernetes takes its libraries (`k8s.io/api` and others) from its own source
 * tree, which Go ignores in a dependency. The same libraries are published as `v0.33.5`.
 */
const goWay: InstallMethod = {
  name: 'a build with Go',
  async install(directory, onProgress) {
    const source = join(directory, 'source')
    const go = (...args: readonly string[]) =>
      runCommand('go', args, { cwd: source, env: goEnvironment(), timeoutMs: 120 * 60_000 })
    await mkdir(source)
    const goMod = (...lines: readonly string[]) =>
      writeFile(
        join(source, 'go.mod'),
        `module quorate.invalid/kubernetes\n\ngo ${kubernetesNeedsGo}\n\n${lines.join('\n')}\n`,
      )
    await goMod()
    onProgress('fetching the sources for a build with Go')
    const module = `k8s.io/kubernetes@v${kubernetesVersion}`
    const { GoMod } = z
      .object({ GoMod: z.string() })
      .parse(JSON.parse(await go('mod', 'download', '-json', module)))
    await goMod(
      `require k8s.io/kubernetes v${kubernetesVersion}`,
      ...publishedLibraries(await readFile(GoMod, 'utf8')),
    )
    onProgress('building it with Go, which takes about half an hour, once')
    const version = `-X k8s.io/component-base/version.gitVersion=v${kubernetesVersion}`
    const packages = programs.map((program) => `k8s.io/kubernetes/cmd/${program}`)
    await go('build', '-trimpath', `-ldflags=-s -w ${version}`, '-o', `${directory}/`, ...packages)
    await rm(source, { recursive: true })
  },
}

/** Returns the lines for go.mod that replace the libraries in the source tree of Kubernetes by the published ones. */
export function publishedLibraries(goMod: string): string[] {
  const library = kubernetesVersion.replace(/^1\./, '0.')
  return [...goMod.matchAll(/^\s*(k8s\.io\/\S+) => \.\/staging\//gm)].map(
    ([, name]) => `replace ${name} => ${name} v${library}`,
  )
}
