import { readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, relative, resolve, sep } from 'node:path'

/** The permitted imports of a top-level directory. See docs/explanation/design.md. */
export interface ImportRule {
  /** Directories from which it can import anything. */
  readonly directories: readonly string[]
  /** Files from which it can import only types. */
  readonly typesOf?: readonly string[]
  /** Packages that it can use. Default: all. */
  readonly packages?: readonly string[]
}

export const rules: Readonly<Record<string, ImportRule>> = {
  dsl: { directories: [], packages: ['yaml', 'zod', '@marcbachmann/cel-js', 're2js'] },
  disk: { directories: ['dsl'], packages: ['node:crypto', 'node:fs', 'node:os', 'node:path'] },
  views: {
    directories: ['dsl'],
    packages: ['zod'],
    typesOf: [
      'workflows/contract/ports.ts',
      'workflows/contract/run-api.ts',
      'workflows/contract/evidence-entry.ts',
      'workflows/contract/plan.ts',
    ],
  },
  workflows: {
    directories: ['dsl', 'views'],
    packages: ['@temporalio/workflow', '@temporalio/common', '@noble/curves', 'fflate'],
  },
  // Executes runbooks without a cluster.
  'runbook-tests': { directories: ['dsl', 'views', 'workflows'], packages: ['diff', 'zod'] },
  activities: {
    directories: ['disk', 'dsl', 'views'],
    typesOf: [
      'workflows/contract/ports.ts',
      'workflows/contract/plan.ts',
      'workflows/contract/preflight.ts',
      'audit/record/event.ts',
    ],
  },
  // The audit log sees runs only through their events and histories.
  audit: {
    directories: ['disk', 'dsl', 'views', 'client'],
    typesOf: [
      'workflows/contract/ports.ts',
      'workflows/contract/run-api.ts',
      'workflows/contract/evidence-entry.ts',
      'workflows/contract/plan.ts',
    ],
  },
  worker: { directories: ['activities', 'audit', 'client', 'disk', 'dsl', 'views', 'workflows'] },
  client: {
    directories: ['disk', 'dsl', 'views'],
    typesOf: [
      'workflows/contract/ports.ts',
      'workflows/contract/run-api.ts',
      'workflows/contract/evidence-entry.ts',
      'workflows/contract/plan.ts',
    ],
  },
  // The gateway accesses runs through the client, like the CLI.
  chatops: {
    directories: ['client', 'disk', 'dsl', 'views'],
    typesOf: [
      'workflows/contract/ports.ts',
      'workflows/contract/run-api.ts',
      'workflows/contract/evidence-entry.ts',
      'workflows/contract/plan.ts',
      'workflows/contract/notices.ts',
    ],
  },
  // The console accesses runs through the client and displays audit log pages.
  console: {
    directories: ['audit', 'client', 'dsl', 'views'],
    typesOf: ['workflows/contract/ports.ts', 'workflows/contract/run-api.ts', 'workflows/contract/plan.ts'],
  },
  cli: {
    directories: [
      'console',
      'client',
      'chatops',
      'disk',
      'dsl',
      'views',
      'lab',
      'worker',
      'activities',
      'audit',
      'runbook-tests',
    ],
    typesOf: [
      'workflows/contract/ports.ts',
      'workflows/contract/run-api.ts',
      'workflows/contract/evidence-entry.ts',
      'workflows/contract/plan.ts',
    ],
  },
  // The lab writes an inventory.
  lab: { directories: ['disk'], typesOf: ['dsl/inventory/inventory.ts', 'dsl/etcd/layout.ts'] },
}

/** The layers of each top-level directory, lowest first. A file can import from its own layer and from lower ones. */
export const layers: Readonly<Record<string, readonly string[]>> = {
  dsl: [
    'util',
    'program',
    'yaml',
    'expression/functions',
    'expression',
    'plugin',
    'etcd',
    '.',
    'inventory',
    'policy',
    'alerts',
    'compile',
    'schemas',
  ],
  workflows: [
    'contract',
    'decisions',
    'interpreter',
    'run',
    'fleet',
    'plan',
    'incident',
    'catalogue',
    'backup',
    '.',
  ],
  activities: [
    'common',
    'common/redact',
    'common/http',
    'host/ssh',
    'host/inspect',
    'host/files',
    'host/copy',
    'host/systemd',
    'engine/action',
    'engine/execute',
    'custom',
    'inventory',
    'etcd/access/client',
    'etcd/access/host',
    'etcd/access/managers',
    'etcd/access/database',
    'etcd/access/temporary',
    'etcd/config/formats',
    'etcd/config/files',
    'etcd/config/binaries',
    'etcd/config/addresses',
    'etcd/findings',
    'etcd/quorum/status',
    'etcd/quorum/guards',
    'etcd/quorum/probe',
    'etcd/applications/patroni',
    'etcd/applications/leases',
    'etcd/applications/clients',
    'etcd/backup/snapshots',
    'etcd/backup/continuous',
    'etcd/backup/history',
    'etcd/backup/take',
    'etcd/backup/verdict',
    'kubernetes',
    'etcd/diagnosis/start',
    'etcd/diagnosis/discover',
    'etcd/diagnosis/inventory',
    'etcd/diagnosis/leftovers',
    'etcd/diagnosis/space',
    'etcd/diagnosis/locate',
    'etcd/diagnosis/observe',
    'etcd/diagnosis/rules',
    'etcd/diagnosis/report',
    'etcd/operations/service',
    'etcd/operations/data',
    'etcd/operations/upgrade',
    'etcd/operations/bootstrap',
    'etcd/operations/membership',
    'etcd/operations/reconfigure',
    'etcd/operations/readdress',
    'etcd/operations/maintenance',
    'etcd/recovery/survey',
    'etcd/recovery/restore',
    'etcd/recovery/decision',
    'etcd/recovery/history',
    'etcd/recovery/keys',
    'etcd',
    '.',
  ],
  audit: ['record', 'verify', 'collect', 'etcd', '.', 'report', 'site'],
  chatops: ['message', 'core', 'slack', 'matrix'],
}

interface Import {
  readonly from: string
  readonly typeOnly: boolean
}

/** Returns a message for each import under `root` that violates `rules`. */
export function breaches(root: string): string[] {
  return Object.keys(rules).flatMap((directory) =>
    sourceFiles(join(root, directory)).flatMap((file) =>
      importsOf(file).flatMap((entry) => breach(root, directory, file, entry)),
    ),
  )
}

function breach(root: string, directory: string, file: string, { from, typeOnly }: Import): string[] {
  const rule = rules[directory]
  if (rule === undefined) return []
  const here = relative(root, file)
  if (!from.startsWith('.')) {
    const allowed =
      rule.packages === undefined ||
      rule.packages.some((name) => from === name || from.startsWith(`${name}/`))
    return allowed ? [] : [`${here} → ${from}: ${directory}/ may use only ${rule.packages?.join(', ')}`]
  }
  const target = relative(root, resolve(dirname(file), from))
    .split(sep)
    .join('/')
  const targetDirectory = target.split('/')[0] ?? ''
  if (targetDirectory === directory || rule.directories.includes(targetDirectory)) return []
  if (typeOnly && rule.typesOf?.includes(target)) return []
  return [
    `${here} → ${target}: ${directory}/ may import from ${[directory, ...rule.directories].join(', ')} only`,
  ]
}

/** Returns a message for each import from a higher layer in `layers`. */
export function upwards(root: string): string[] {
  return Object.entries(layers).flatMap(([top, directories]) =>
    sourceFiles(join(root, top)).flatMap((file) => {
      const from = layerOf(join(root, top), file)
      return targetsOf(file)
        .filter((target) => !relative(join(root, top), target).startsWith('..'))
        .map((target) => ({ target, to: layerOf(join(root, top), target) }))
        .filter(({ to }) => to !== from && !directories.slice(0, directories.indexOf(from)).includes(to))
        .map(
          ({ target, to }) =>
            `${relative(root, file)} → ${relative(root, target)}: ${to} is not below ${from}`,
        )
    }),
  )
}

const layerOf = (top: string, file: string): string =>
  relative(top, dirname(file)).split(sep).join('/') || '.'

/** Returns each import cycle. Type imports count too. */
export function circles(root: string): string[] {
  const files = Object.keys(rules).flatMap((directory) => sourceFiles(join(root, directory)))
  const targets = new Map(files.map((file) => [file, targetsOf(file)]))
  const finished = new Set<string>()
  const path: string[] = []
  const visit = (file: string): string[] => {
    if (finished.has(file)) return []
    const start = path.indexOf(file)
    if (start !== -1) return [[...path.slice(start), file].map((each) => relative(root, each)).join(' → ')]
    path.push(file)
    const found = (targets.get(file) ?? []).flatMap(visit)
    path.pop()
    finished.add(file)
    return found
  }
  return files.flatMap(visit)
}

export const targetsOf = (file: string): string[] =>
  importsOf(file)
    .filter(({ from }) => from.startsWith('.'))
    .map(({ from }) => resolve(dirname(file), from))

export function sourceFiles(directory: string): string[] {
  return readdirSync(directory).flatMap((name) => {
    const path = join(directory, name)
    if (statSync(path).isDirectory()) return sourceFiles(path)
    return path.endsWith('.ts') && !path.endsWith('.test.ts') ? [path] : []
  })
}

/** Finds imports with regular expressions, because a parser takes a hundred times as long. */
function importsOf(file: string): Import[] {
  const text = readFileSync(file, 'utf8')
  const statements = [
    ...text.matchAll(/^(?:import|export)( type)? (?:[\w\s{},*$]*? from )?["']([^"']+)["']/gm),
  ]
  const calls = [...text.matchAll(/\bimport\(\s*["']([^"']+)["']/g)]
  return [
    ...statements.map(([, type, from = '']) => ({ from, typeOnly: type !== undefined })),
    ...calls.map(([, from = '']) => ({ from, typeOnly: false })),
  ]
}
