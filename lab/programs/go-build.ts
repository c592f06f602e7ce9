import { createHash } from 'node:crypto'
import { copyFile, mkdir, rename, rm, writeFile } from 'node:fs/promises'
import { dirname, join, posix } from 'node:path'
import { unzipSync } from 'fflate'
import { packageRoot } from '../layout.ts'
import type { Downloader } from './download.ts'
import { cacheDirectory, installOrThrow, PLATFORM } from './install.ts'
import { type GoToolchain, goToolchain, goVersion } from './pinned.ts'
import { runCommand } from './run-command.ts'
import type { InstallMethod, OnProgress } from './ways.ts'

export interface GoBuild {
  /**
   * A directory in go/ with a go.mod and a go.sum, which has the digest of every module. To change a version, run
   * `go get MODULE@VERSION` there, then `go list -mod=mod -deps PACKAGE…` for each GOOS.
   */
  readonly recipe: string
  /** The packages to build, by the name of their binary. */
  readonly packages: Readonly<Record<string, string>>
  /** How long it takes, such as "about a minute". */
  readonly takes: string
  readonly linkerFlags?: string
}

/** Builds binaries from modules whose digests ship with Quorate. Downloads Go if the PATH has none that is new enough. */
export function goBuildMethod(build: GoBuild, downloader: Downloader): InstallMethod {
  const { recipe, packages, takes, linkerFlags = '' } = build
  return {
    name: 'a Go build',
    async install(directory, onProgress) {
      const source = join(directory, 'source')
      await mkdir(source)
      for (const name of ['go.mod', 'go.sum'])
        await copyFile(join(packageRoot(), 'lab/programs/go', recipe, name), join(source, name))
      const { go, env } = await findGo(source, downloader, onProgress)
      onProgress(`building with Go (${takes}, first time only)`)
      // Omitting debug information, which `-w` would strip anyway, speeds up the compiler.
      const flags = [
        '-mod=readonly',
        '-trimpath',
        '-gcflags=all=-dwarf=false',
        `-ldflags=-s -w ${linkerFlags}`,
      ]
      await runCommand(go, ['build', ...flags, '-o', `${source}/bin/`, ...Object.values(packages)], {
        cwd: source,
        env: { GOGC: '400', ...env },
        timeoutMs: 120 * 60_000,
        linesInError: 8,
      })
      // Go names a binary after its package, without a major version.
      for (const [program, name] of Object.entries(packages))
        await rename(
          join(source, 'bin', posix.basename(name.replace(/\/v\d+$/, ''))),
          join(directory, program),
        )
      await rm(source, { recursive: true })
    },
  }
}

/** Keeps the user's module proxy and caches, but overrides any setting that would change the build output. */
export function goEnvironment(): NodeJS.ProcessEnv {
  const { GOOS: _os, GOARCH: _arch, ...env } = process.env
  return { ...env, GOFLAGS: '-buildvcs=false', GOWORK: 'off', GO111MODULE: 'on', CGO_ENABLED: '0' }
}

/** With GOTOOLCHAIN=local, Go downloads no other Go, and rejects a newer go.mod. Source: https://go.dev/doc/toolchain. */
async function findGo(source: string, downloader: Downloader, onProgress: OnProgress) {
  const env = { ...goEnvironment(), GOTOOLCHAIN: 'local' }
  const isUsable = await runCommand('go', ['list', '-m'], { cwd: source, env, timeoutMs: 60_000 }).then(
    () => true,
    () => false,
  )
  if (isUsable) return { go: 'go', env }
  const set = {
    name: `go-${goVersion}-${PLATFORM}`,
    title: `Go ${goVersion}`,
    programs: ['bin/go'],
    ways: [goToolchainMethod(goToolchain(PLATFORM, process.env['GOPROXY']), downloader)],
  }
  const root = await installOrThrow(set, `Install Go ${goVersion}`, { onProgress })
  const own = join(cacheDirectory(), 'go-files')
  // Without -modcacherw, the user could not delete the cache.
  const places = {
    GOROOT: root,
    GOPATH: own,
    GOCACHE: join(own, 'build'),
    GOFLAGS: '-buildvcs=false -modcacherw',
  }
  return { go: join(root, 'bin/go'), env: { ...env, ...places } }
}

/** Installs Go from its module, as Go itself does. Source: Go, `Exec` in src/cmd/go/internal/toolchain/select.go. */
export function goToolchainMethod(toolchain: GoToolchain | undefined, downloader: Downloader): InstallMethod {
  return {
    name: 'the Go module proxy',
    async install(directory, onProgress) {
      if (toolchain === undefined) throw new Error('not available for this platform')
      onProgress('downloading about 70 MB')
      const files = Object.entries(unzipSync(await downloader.bytes(toolchain.url)))
      const sum = moduleSum(files)
      if (sum !== toolchain.sum)
        throw new Error(`it was rejected: its digest is ${sum}, not ${toolchain.sum}`)
      for (const [name, content] of files) {
        // A module cannot contain the go.mod of another one.
        const path = name.replace(/^[^@]*@[^/]*\//, '').replace(/\/_go\.mod$/, '/go.mod')
        await mkdir(dirname(join(directory, path)), { recursive: true })
        await writeFile(join(directory, path), content, {
          mode: /^(bin|pkg\/tool)\//.test(path) ? 0o755 : 0o644,
        })
      }
    },
  }
}

/** The digest in a go.sum, which covers all names and contents. Source: golang.org/x/mod, `Hash1` in sumdb/dirhash. */
function moduleSum(files: readonly (readonly [string, Uint8Array])[]): string {
  const lines = files
    .toSorted(([a], [b]) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
    .map(([name, content]) => `${createHash('sha256').update(content).digest('hex')}  ${name}\n`)
  return `h1:${createHash('sha256').update(lines.join('')).digest('base64')}`
}
