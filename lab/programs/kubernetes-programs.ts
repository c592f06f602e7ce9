import { createReadStream, createWriteStream, existsSync } from 'node:fs'
import { chmod, copyFile } from 'node:fs/promises'
import { isAbsolute, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import { createDownloader } from './download.ts'
import { type GoBuild, goBuildMethod } from './go-build.ts'
import {
  BinaryMissingError,
  cacheDirectory,
  type InstallOptions,
  installOrThrow,
  isExecutable,
  PLATFORM,
  type ProgramSet,
} from './install.ts'
import { kubernetesRelease, kubernetesVersion } from './pinned.ts'
import { readPrintedVersion, programOnPath, checkVersions } from './program.ts'
import { type InstallMethod, releaseArchiveMethod } from './ways.ts'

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
  const downloader = createDownloader()
  const release = releaseArchiveMethod(kubernetesRelease(PLATFORM), programs, downloader)
  return [release, ...(build ? [goBuildMethod(goBuild, downloader)] : [])]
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

/** The recipe replaces the libraries in the Kubernetes source tree (`k8s.io/api` and others) with the published ones. */
const goBuild: GoBuild = {
  recipe: `kubernetes-${kubernetesVersion}`,
  packages: Object.fromEntries(programs.map((program) => [program, `k8s.io/kubernetes/cmd/${program}`])),
  takes: 'about half an hour',
  linkerFlags: `-X k8s.io/component-base/version.gitVersion=v${kubernetesVersion}`,
}
