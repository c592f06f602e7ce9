import { readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, relative, resolve, sep } from 'node:path'

/** The permitted imports of a room. A room is a top-level directory, see docs/design.md. */
export interface RoomRule {
  /** The rooms from which it may import everything. */
  readonly rooms: readonly string[]
  /** The files from which it may import types. */
  readonly typesOf?: readonly string[]
  /** The packages that it may use. If missing, all are permitted. */
  readonly packages?: readonly string[]
}

export const rules: Readonly<Record<string, RoomRule>> = {
  dsl: { rooms: [], packages: ['yaml', 'zod', '@marcbachmann/cel-js'] },
  workflows: { rooms: ['dsl'], packages: ['@temporalio/workflow', '@temporalio/common', '@noble/curves'] },
  // It runs runbooks without a cluster.
  'runbook-tests': { rooms: ['dsl', 'workflows'], packages: ['diff', 'zod'] },
  activities: {
    rooms: ['dsl'],
    typesOf: [
      'workflows/contract/ports.ts',
      'workflows/contract/plan.ts',
      'workflows/contract/preflight.ts',
      'audit/record/event.ts',
    ],
  },
  // The record knows runs only by their events and histories.
  audit: {
    rooms: ['dsl', 'client'],
    typesOf: [
      'workflows/contract/ports.ts',
      'workflows/contract/run-api.ts',
      'workflows/contract/evidence-entry.ts',
      'workflows/contract/plan.ts',
    ],
  },
  worker: { rooms: ['activities', 'audit', 'dsl', 'workflows'] },
  client: {
    rooms: ['dsl'],
    typesOf: [
      'workflows/contract/ports.ts',
      'workflows/contract/run-api.ts',
      'workflows/contract/evidence-entry.ts',
      'workflows/contract/plan.ts',
    ],
  },
  // The gateway reaches runs through the client, as the command line does.
  chatops: {
    rooms: ['client', 'dsl'],
    typesOf: [
      'workflows/contract/ports.ts',
      'workflows/contract/run-api.ts',
      'workflows/contract/evidence-entry.ts',
      'workflows/contract/plan.ts',
      'workflows/contract/notices.ts',
    ],
  },
  cli: {
    rooms: ['client', 'chatops', 'dsl', 'lab', 'worker', 'activities', 'audit', 'runbook-tests'],
    typesOf: [
      'workflows/contract/ports.ts',
      'workflows/contract/run-api.ts',
      'workflows/contract/evidence-entry.ts',
      'workflows/contract/plan.ts',
    ],
  },
  // The lab writes an inventory.
  lab: { rooms: [], typesOf: ['dsl/inventory/inventory.ts'] },
}

/** The directories in a room, from the bottom up. A file may import from its own directory and from those before it. */
export const floors: Readonly<Record<string, readonly string[]>> = {
  dsl: ['util', 'program', 'yaml', 'expression', 'inventory', 'policy', 'compile', 'pages'],
  workflows: ['contract', 'decisions', 'interpreter', 'run', 'fleet', 'plan', 'catalogue', '.'],
  activities: [
    'common',
    'common/redact',
    'common/http',
    'host/ssh',
    'host/inspect',
    'host/files',
    'host/copy',
    'engine/action',
    'engine/execute',
    'custom',
    'inventory',
    'etcd/client',
    'etcd/host',
    'etcd/inspect',
    'etcd/settings',
    'etcd/managers',
    'etcd/config',
    'etcd/guard',
    'etcd/service',
    'etcd/backup',
    'etcd/data',
    'etcd/upgrade',
    'etcd/dependents',
    'etcd/bootstrap',
    'etcd/restore',
    'kubernetes',
    'etcd/members',
    'etcd/check',
    'etcd/discover',
    'etcd/reconfigure',
    'etcd/readdress',
    'etcd/maintenance',
    'etcd',
    'etcd/probe',
    '.',
  ],
  audit: ['record', 'verify', 'collect', 'report', 'site'],
  chatops: ['message', 'core', 'slack', 'matrix'],
}

interface Import {
  readonly from: string
  readonly typeOnly: boolean
}

/** Returns a sentence for each import below `root` that `rules` do not permit. */
export function breaches(root: string): string[] {
  return Object.keys(rules).flatMap((room) =>
    sourceFiles(join(root, room)).flatMap((file) =>
      importsOf(file).flatMap((entry) => breach(root, room, file, entry)),
    ),
  )
}

function breach(root: string, room: string, file: string, { from, typeOnly }: Import): string[] {
  const rule = rules[room]
  if (rule === undefined) return []
  const here = relative(root, file)
  if (!from.startsWith('.')) {
    const allowed =
      rule.packages === undefined ||
      rule.packages.some((name) => from === name || from.startsWith(`${name}/`))
    return allowed ? [] : [`${here} → ${from}: ${room}/ may use only ${rule.packages?.join(', ')}`]
  }
  const target = relative(root, resolve(dirname(file), from))
    .split(sep)
    .join('/')
  const targetRoom = target.split('/')[0] ?? ''
  if (targetRoom === room || rule.rooms.includes(targetRoom)) return []
  if (typeOnly && rule.typesOf?.includes(target)) return []
  return [`${here} → ${target}: ${room}/ may import from ${[room, ...rule.rooms].join(', ')} only`]
}

/** Returns a sentence for each import from a directory that is above the importing one in `floors`. */
export function upwards(root: string): string[] {
  return Object.entries(floors).flatMap(([top, rooms]) =>
    sourceFiles(join(root, top)).flatMap((file) => {
      const from = floorOf(join(root, top), file)
      return targetsOf(file)
        .filter((target) => !relative(join(root, top), target).startsWith('..'))
        .map((target) => ({ target, to: floorOf(join(root, top), target) }))
        .filter(({ to }) => to !== from && !rooms.slice(0, rooms.indexOf(from)).includes(to))
        .map(
          ({ target, to }) =>
            `${relative(root, file)} → ${relative(root, target)}: ${to} is not below ${from}`,
        )
    }),
  )
}

const floorOf = (top: string, file: string): string =>
  relative(top, dirname(file)).split(sep).join('/') || '.'

/** Returns each import cycle. Type imports count too. */
export function circles(root: string): string[] {
  const files = Object.keys(rules).flatMap((room) => sourceFiles(join(root, room)))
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

const targetsOf = (file: string): string[] =>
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
