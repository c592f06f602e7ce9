import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { beforeAll, expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { everyStep } from '../../dsl/program/every-step.ts'
import type { Program, Step } from '../../dsl/program/program.ts'
import { currentName } from '../../runbook-tests/former-steps.ts'
import { matchesStep } from '../../runbook-tests/step-names.ts'
import { findRunbooks, ownRunbooks } from '../../worker/runbooks/runbooks.ts'
import { releases } from '../versions.mjs'

/**
 * The current public surface must include that of every release. Never edit a snapshot. To add one, build the release:
 *
 *     node test/surface/read.mjs DIRECTORY | gzip -9n > test/released/COMMIT/surface.txt.gz
 */

/**
 * Released facts that are no longer true, each with why that breaks nothing or what `CHANGELOG.md` says.
 */
const retired: readonly (readonly [fact: RegExp, why: string])[] = [
  [/^problem NO_CLUSTER$/, 'A runbook without a cluster is valid.'],
  [/^action recover\.question input \.plan\.hasPatroni/, 'It is ignored; the plan lists the servers.'],
  [/^problem SCRIPT_ERRORS$/, 'A script stops at its first failed command.'],
  [/^variable QUORATE_CALL_STACKS$/, 'Call stacks are always on.'],
  [/^runbook etcd-rolling-restart step members\/(stop|start) /, 'One step "restart" does both.'],
  [/ step (\S+\/)?ready parallel$/, 'A restore stages before its question, and fences after it.'],
  [
    /^runbook \S*(recover|restore)\S* step (\S+\/)?others(\/seen .*| forEach)$/,
    'snapshot.verify asks all hosts.',
  ],
  [
    /^runbook \S*(recover|restore)\S* step \S+ (steps|set|call etcd[-.](restore-s|stage|still|prepare|quorum)\S+|call kubernetes-restore)$/,
    'The recoveries call the same parts instead of each other. These steps only held others.',
  ],
  [
    /^runbook (etcd-recover|etcd-restore-to-time|kubernetes-restore) step \S+\/forced\//,
    'Only etcd-restore-survivor can keep the identity, so these steps never ran.',
  ],
  [
    /^runbook etcd-restore-to-time step \S+ uses etcd\.quorum\.check$/,
    'The survey tells whether the quorum is lost.',
  ],
]

const linesOf = (text: Buffer): readonly string[] => text.toString().trimEnd().split('\n')
const snapshotOf = (commit: string) =>
  linesOf(gunzipSync(readFileSync(join(__dirname, '../released', commit, 'surface.txt.gz'))))

let today: readonly string[]
const programs = new Map<string, Program>()
beforeAll(async () => {
  const read = [join(__dirname, 'read.mjs'), join(__dirname, '../..')]
  today = linesOf(execFileSync(process.execPath, read, { maxBuffer: 2 ** 26 }))
  for (const { name, compiled } of await findRunbooks([ownRunbooks()], catalogue))
    if (compiled.ok) programs.set(name, compiled.value)
})

/** Returns the facts of a release that are no longer true, and the requirements added since. */
function breaks(released: readonly string[], now: readonly string[]): readonly string[] {
  const [before, holds] = [new Set(released), new Set(now)]
  const lost = released.filter((fact) => !holds.has(fact) && !isRequirement(fact) && !resolves(fact))
  // A new action, runbook or optional object can have any required fields.
  const owners = new Set([...released, ...released.map(ownerOf)])
  const added = now.filter((fact) => isRequirement(fact) && !before.has(fact) && owners.has(ownerOf(fact)))
  return [...lost, ...added]
}

const isRequirement = (fact: string): boolean => fact.endsWith(' required')

/** `action a input .b.c required` belongs to `action a input .b`, and `action a input .b` to `action a`. */
const ownerOf = (fact: string): string => fact.replace(/( input)? ?\.\w+( required)?$/, '')

/**
 * True if a released step's former path still resolves. A step that ran an action or asked a question must still do so.
 */
function resolves(fact: string): boolean {
  const [, runbook = '', path, kind = '', action] =
    /^runbook (\S+) step (\S+) (\S+) ?(\S+)?$/.exec(fact) ?? []
  const program = programs.get(runbook)
  if (path === undefined || program === undefined) return false
  const name = currentName(path, program)
  const does = action ?? (['approve', 'manual', 'ask'].includes(kind) ? kind : undefined)
  return everyStep(program.steps).some(
    (step) => matchesStep(name, step.key) && (does === undefined || does === workOf(step)),
  )
}

const workOf = (step: Step): string =>
  'uses' in step ? step.uses : 'gate' in step ? step.gate : 'call' in step ? step.call : step.kind

test.each(releases)('the public surface of %s is kept', (commit) => {
  const broken = breaks(snapshotOf(commit), today)
  expect(broken.filter((fact) => !retired.some(([pattern]) => pattern.test(fact)))).toEqual([])
})

test('every retired fact was released and is gone', () => {
  const broken = releases.flatMap((commit) => breaks(snapshotOf(commit), today))
  expect(retired.filter(([pattern]) => !broken.some((fact) => pattern.test(fact)))).toEqual([])
})

test.each([
  'command run --cluster string',
  'exit 5 locked',
  'variable QUORATE_INVENTORY',
  'schema inventory .clusters[].spares',
  'action etcd.inspect output .margin always',
  'runbook etcd-recover input .way may be "snapshot"',
  'runbook etcd-recover output .lost',
  'event run.began .by',
  'metric quorate_runs_open label cluster',
  'client type Client.startPlan',
  'chat approve',
  'query status',
  'activity quorate.load',
])('the loss of "%s" is found', (fact) => {
  const without = today.filter((line) => line !== fact)
  expect(breaks(today, without)).toContain(fact)
})

test.each(['step gone approve', 'step consent uses etcd.inspect', 'step again/tried uses survivor.try'])(
  'a released "%s" of etcd-recover would be reported',
  (step) =>
    expect(breaks([...today, `runbook etcd-recover ${step}`], today)).toEqual([
      `runbook etcd-recover ${step}`,
    ]),
)

test('a new required input is found, except in a new action', () => {
  const [found, allowed] = ['action etcd.inspect input .new required', 'action new input .new required']
  expect(breaks(today, [...today, found, 'action new', allowed])).toEqual([found])
})
