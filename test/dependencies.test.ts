import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { describe, expect, test } from '@jest/globals'

const root = resolve(__dirname, '..')

interface Lock {
  readonly packages: Readonly<Record<string, LockedPackage>>
}

interface LockedPackage {
  readonly version?: string
  readonly resolved?: string
  readonly optionalDependencies?: Readonly<Record<string, string>>
}

interface Manifest {
  readonly dependencies: Readonly<Record<string, string>>
  readonly devDependencies: Readonly<Record<string, string>>
}

// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller knows the shape of the file
const read = <Shape>(file: string): Shape => JSON.parse(readFileSync(resolve(root, file), 'utf8')) as Shape

/** Versions with known problems. The list replaces `npm audit`, which some registries do not support. */
const denied: readonly { name: string; version: RegExp; why: string }[] = [
  { name: 'temporalio', version: /.*/, why: 'a stale meta-package; use @temporalio/* instead' },
  { name: 'matrix-bot-sdk', version: /.*/, why: 'depends on the abandoned request package' },
  { name: 'request', version: /.*/, why: 'abandoned' },
  { name: 'event-stream', version: /^3\.3\.6$/, why: 'contained malware' },
  { name: 'node-ipc', version: /^(9\.2\.[23]|1[01]\.)/, why: 'contained destructive code' },
  { name: 'ssh2', version: /^(0\.|1\.[0-3]\.)/, why: 'command injection (CVE-2020-26301), old key exchange' },
  {
    name: '@grpc/grpc-js',
    version: /^1\.([0-9]\.|10\.[0-8]$)/,
    why: 'unbounded memory use (CVE-2024-37168)',
  },
  {
    name: 'protobufjs',
    version: /^(6\.|7\.[01]\.|7\.2\.[0-4]$)/,
    why: 'prototype pollution (CVE-2023-36665)',
  },
]

function deniedIn(lock: Lock): string[] {
  return Object.entries(lock.packages).flatMap(([path, { version = '' }]) => {
    const name = path.replace(/^.*node_modules\//, '')
    return denied
      .filter((entry) => entry.name === name && entry.version.test(version))
      .map((entry) => `${name}@${version}: ${entry.why}`)
  })
}

describe('dependencies', () => {
  const manifest = read<Manifest>('package.json')
  const all = { ...manifest.dependencies, ...manifest.devDependencies }

  test('the lock file contains no denied version', () => {
    expect(deniedIn(read<Lock>('package-lock.json'))).toEqual([])
  })

  test('the check finds a denied version', () => {
    const lock = { packages: { 'node_modules/a/node_modules/event-stream': { version: '3.3.6' } } }
    expect(deniedIn(lock)).toEqual(['event-stream@3.3.6: contained malware'])
  })

  test('all dependencies have exact versions', () => {
    expect(Object.entries(all).filter(([, version]) => !/^\d+\.\d+\.\d+$/.test(version))).toEqual([])
  })

  test('the docs name all dependencies', () => {
    const reasons = readFileSync(resolve(root, 'docs/development/dependencies.md'), 'utf8')
    const family = (name: string): string => name.replace(/^@temporalio\/(?!testing).*/, '@temporalio/worker')
    expect(Object.keys(all).filter((name) => !reasons.includes(`\`${family(name)}\``))).toEqual([])
  })

  test('the lock file contains no URLs of a registry', () => {
    const { packages } = read<Lock>('package-lock.json')
    expect(Object.entries(packages).filter(([, entry]) => entry.resolved !== undefined)).toEqual([])
  })

  // If a registry lacks the packages for other platforms, npm omits them, and `npm ci` fails on those platforms.
  test('the lock file contains the optional packages of all systems', () => {
    const { packages } = read<Lock>('package-lock.json')
    const wanted = Object.values(packages).flatMap((entry) => Object.keys(entry.optionalDependencies ?? {}))
    const names = new Set(Object.keys(packages).map((path) => path.replace(/^.*node_modules\//, '')))
    expect(wanted.filter((name) => !names.has(name))).toEqual([])
  })
})
