import { createReadStream, createWriteStream, existsSync } from 'node:fs'
import { chmod, copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { isAbsolute, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import { z } from 'zod'
import { assertSha256, createDownloader, type Downloader } from './download.ts'
import {
  BinaryMissingError,
  cacheDirectory,
  type InstallOptions,
  installOrThrow,
  isExecutable,
  PLATFORM,
  type ProgramSet,
} from './install.ts'
import { kubernetesNeedsGo, kubernetesRelease, kubernetesVersion } from './pinned.ts'
import { readPrintedVersion, programOnPath, checkVersions } from './program.ts'
import { runCommand } from './run-command.ts'
import { goEnvironment, type InstallMethod } from './ways.ts'

/** Absolute paths of the binaries of one Kubernetes version. */
export interface KubernetesPrograms {
  /** The full version, such as `1.33.5`. */
  readonly version: string
  readonly kubelet: string
  readonly kubeadm: string
  readonly 'kube-apiserver': string
}

export interface KubernetesFinderOptions extends InstallOptions {
  /** Supplies `PATH` and `QUORATE_KUBERNETES`. Default: the environment of this process. */
  readonly environment?: NodeJS.ProcessEnv
  /** Set to false to never build the binaries, which takes half an hour. Default: true. */
  readonly build?: boolean
  /** Overrides the install methods, for tests. */
  readonly ways?: readonly InstallMethod[]
}

/**
 * Finds kubelet, kubeadm and kube-apiserver. Uses the directory in `QUORATE_KUBERNETES` if that is set. Otherwise tries
 * the PATH, the official release and a Go build. Throws `BinaryMissingError` if all of these fail.
 */
export async function findKubernetes(options: KubernetesFinderOptions = {}): Promise<KubernetesPrograms> {
  const environment = options.environment ?? process.env
  const given = environment['QUORATE_KUBERNETES'] ?? ''
  if (given !== '' && !isAbsolute(given))
    throw new BinaryMissingError(
      `QUORATE_KUBERNETES must be an absolute path, but is "${given}". Correct it or unset it.`,
    )
  const onPath = given === '' ? await kubernetesOnPath(environment['PATH'] ?? '') : undefined
  if (onPath !== undefined) return onPath
  const version = kubernetesVersion
  const set: ProgramSet = {
    name: nameInCache,
    title: `Kubernetes ${version}`,
    programs,
    ways: options.ways ?? waysFor(given, options.build ?? true),
    check: (directory) => checkVersions(directory, programs, version),
  }
  const remedy = `Put kubelet, kubeadm and kube-apiserver ${minor} on the PATH, or set QUORATE_KUBERNETES to a directory that contains them`
  const directory = await installOrThrow(set, remedy, options)
  return programsAt(version, (program) => join(directory, program))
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
  if (given !== '') return [directoryMethod(given)]
  return [releaseMethod(createDownloader()), ...(build ? [goWay] : [])]
}

type Program = Exclude<keyof KubernetesPrograms, 'version'>

const programs = ['kubelet', 'kubeadm', 'kube-apiserver'] as const satisfies readonly Program[]
const minor = kubernetesVersion.replace(/\.\d+$/, '')
const nameInCache = `kubernetes-${kubernetesVersion}-${PLATFORM}`

function programsAt(version: string, pathOf: (program: Program) => string): KubernetesPrograms {
  return {
    version,
    kubelet: pathOf('kubelet'),
    kubeadm: pathOf('kubeadm'),
    'kube-apiserver': pathOf('kube-apiserver'),
  }
}

/** Returns the binaries on the PATH if they all have the same version and it matches the pinned minor version. */
async function kubernetesOnPath(path: string): Promise<KubernetesPrograms | undefined> {
  const paths = programs.map((program) => programOnPath(program, path) ?? '')
  if (paths.includes('')) return undefined
  const versions = await Promise.all(paths.map(readPrintedVersion))
  const [version] = versions
  if (version === undefined || !version.startsWith(`${minor}.`)) return undefined
  if (versions.some((each) => each !== version)) return undefined
  return programsAt(version, (program) => paths[programs.indexOf(program)] ?? '')
}

/** Copies the binaries from a directory, either plain (`kubelet`) or compressed (`kubelet-1.33.5-linux-x64.gz`). */
function directoryMethod(from: string): InstallMethod {
  return {
    name: `QUORATE_KUBERNETES (${from})`,
    async install(directory) {
      for (const program of programs) {
        const target = join(directory, program)
        const packed = join(from, `${program}-${kubernetesVersion}-${PLATFORM}.gz`)
        if (existsSync(packed))
          await pipeline(createReadStream(packed), createGunzip(), createWriteStream(target))
        else if (existsSync(join(from, program))) await copyFile(join(from, program), target)
        else
          throw new Error(`it contains neither ${program} nor ${program}-${kubernetesVersion}-${PLATFORM}.gz`)
        await chmod(target, 0o755)
      }
    },
  }
}

/** Downloads the official release binaries and verifies each against its published checksum. */
export function releaseMethod(downloader: Downloader): InstallMethod {
  return {
    name: 'the official release',
    async install(directory, onProgress) {
      for (const program of programs) {
        const url = kubernetesRelease(program, kubernetesVersion, PLATFORM)
        if (url === undefined) throw new Error('not available for this platform')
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
 * Builds the binaries with Go. The Kubernetes go.mod points its libraries (`k8s.io/api` and others) at its own source
 * tree, but Go ignores such replacements in a dependency. The build uses their published versions (`v0.33.5`) instead.
 */
const goWay: InstallMethod = {
  name: 'a Go build',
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
    onProgress('fetching the sources for a Go build')
    const module = `k8s.io/kubernetes@v${kubernetesVersion}`
    const { GoMod } = z
      .object({ GoMod: z.string() })
      .parse(JSON.parse(await go('mod', 'download', '-json', module)))
    await goMod(
      `require k8s.io/kubernetes v${kubernetesVersion}`,
      ...publishedLibraries(await readFile(GoMod, 'utf8')),
    )
    onProgress('building with Go (about half an hour, first time only)')
    const version = `-X k8s.io/component-base/version.gitVersion=v${kubernetesVersion}`
    const packages = programs.map((program) => `k8s.io/kubernetes/cmd/${program}`)
    await go('build', '-trimpath', `-ldflags=-s -w ${version}`, '-o', `${directory}/`, ...packages)
    await rm(source, { recursive: true })
  },
}

/** Returns go.mod lines that replace the in-tree Kubernetes libraries with the published ones. */
export function publishedLibraries(goMod: string): string[] {
  const library = kubernetesVersion.replace(/^1\./, '0.')
  return [...goMod.matchAll(/^\s*(k8s\.io\/\S+) => \.\/staging\//gm)].map(
    ([, name]) => `replace ${name} => ${name} v${library}`,
  )
}
