// Maps old library step names to current ones, so that tests written for an earlier release keep working.
import { everyStep } from '../dsl/program/every-step.ts'
import type { Program, Step } from '../dsl/program/program.ts'
import { cached } from '../dsl/util/cached.ts'
import { isRecord, own, mapValues } from '../dsl/util/json.ts'
import { matchesStep, withoutIterations } from './step-names.ts'
import { isDetail, type TestCase } from './test-schema.ts'
import type { ActionCall } from '../workflows/contract/ports.ts'

const tlsRounds = ['trust', 'peers', 'clients'].flatMap((round): [string, string][] => [
  [`${round}/${round}Members`, `${round}Members`],
  [`${round}Well`, 'now'],
  [`${round}Now`, 'now'],
  [round, `${round}Members`],
])

/** The recovery runbooks used to call each other and now share parts. "" marks a call or group that was removed. */
const restoreSteps = {
  fromSnapshot: '',
  fromSurvivor: '',
  renewed: '',
  ahead: '',
  'ready/fence': 'fence',
  'ready/stage': 'stage',
  'fence/data': 'aside/data',
  'fence/configuration': 'restore/configuration',
  'changes/point': 'point',
  'changes/later': 'changes',
  later: 'changes',
  missing: 'record',
}
const kubernetesSteps = {
  'fromSnapshot/snapshot': '',
  'fromSurvivor/survivor': '',
  'agree/prepared': '',
  agree: '',
  ...restoreSteps,
}

/** Renamed step IDs, by runbook. A step that only moved into a group, part or call needs no entry. */
const renamed: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'etcd-bootstrap': { 'records/dns': 'dns', records: 'dns' },
  'etcd-downgrade': { well: 'now' },
  'etcd-enable-tls': Object.fromEntries(tlsRounds),
  'etcd-readdress-rolling': { back: 'joined' },
  'etcd-recover': restoreSteps,
  'etcd-reconfigure': { well: 'now', back: 'joined' },
  'etcd-replace-member': { 'destination/check': 'check' },
  'etcd-restore-snapshot': restoreSteps,
  'etcd-restore-survivor': restoreSteps,
  'etcd-restore-to-time': {
    ...kubernetesSteps,
    'kubernetes/before': 'plane',
    etcd: '',
    kubernetes: '',
    quorum: 'survey',
    fits: 'plan',
  },
  'etcd-rolling-upgrade': { well: 'now' },
  'kubernetes-restore': kubernetesSteps,
}

/** Actions that library runbooks have gained since the last release. */
const added = new Set([
  'etcd.clients',
  'etcd.maintenance.estimate',
  'leases.replace',
  'patroni.hosts',
  'patroni.inspect',
  'survivor.leases',
])

/** The undo of `leases.replace` calls an action that older tests name. */
const addedUndo = /\bprepared\/.*\/leases\/undo\//

/** Omits the calls of added actions from a complete list, unless the list names them. */
export function withoutAdded<Call extends Pick<ActionCall, 'action' | 'step'>>(
  calls: readonly Call[],
  expected: readonly unknown[],
) {
  const names = expected.flatMap((one) => (isRecord(one) ? Object.keys(one) : String(one)))
  return calls.filter(
    ({ action, step }) =>
      names.some((name) => matchesStep(name, step)) ||
      (added.has(action) ? names.includes(action) : !addedUndo.test(step)),
  )
}

interface Segment {
  readonly id: string
  /** The loop iteration suffix, such as `[etcd-1]`, or "". */
  readonly iteration: string
}

/**
 * Returns the current name of a library step. The name is returned unchanged if it already matches a step, or if it
 * matches no library step.
 */
export function currentName(name: string, program: Program): string {
  const [steps, plain] = [stepsOf(program), withoutIterations(name)]
  const isAction = plain.includes('.')
  if (isAction || steps.some(({ key }) => key.endsWith(plain) && matchesStep(plain, key))) return name
  const runbooks = [
    { name: program.name, steps: program.steps },
    ...steps.flatMap((step) => (step.kind === 'call' ? [{ name: step.call, steps: step.steps }] : [])),
  ].filter((runbook) => /^(etcd|kubernetes)-/.test(runbook.name))
  const written = name.split('/').map((text) => {
    const id = withoutIterations(text)
    return { id, iteration: text.slice(id.length) }
  })
  const loops = new Set(steps.filter(({ kind }) => kind === 'forEach').map(({ key }) => key))
  const found = runbooks.flatMap((runbook) => {
    // Compiler-generated IDs contain a dash and depend on position, so ignore them except in the last segment.
    const named = written.filter(({ id }, at) => !id.includes('-') || at === written.length - 1)
    const wanted = Object.entries(own(renamed, runbook.name) ?? {}).reduce(rename, named)
    return everyStep(runbook.steps).flatMap((step) => nameFor(wanted, step, loops) ?? [])
  })
  return found.toSorted((one, other) => idCount(one) - idCount(other))[0] ?? name
}

const stepsOf = cached((program: Program) => everyStep(program.steps))

/** Returns functions that update the step names in each section of a test. */
export function renamerFor(program: Program) {
  const name = (value: unknown) => (typeof value === 'string' ? currentName(value, program) : value)
  const keys = <Value>(map: Readonly<Record<string, Value>>) =>
    Object.fromEntries(Object.entries(map).map(([key, value]) => [currentName(key, program), value]))
  const calls = (items: unknown[] | undefined) => items?.map((one) => (isRecord(one) ? keys(one) : name(one)))
  return {
    given: keys,
    decision: (one: unknown) =>
      isRecord(one) ? mapValues(one, (value, key) => (isDetail(key) ? value : name(value))) : one,
    expect: (expected: TestCase['expect']): TestCase['expect'] => ({
      ...expected,
      calls: calls(expected.calls),
      changes: calls(expected.changes),
      includes: calls(expected.includes),
      never: calls(expected.never),
      waits: expected.waits?.map((one) => (isRecord(one) ? { ...one, at: name(one['at']) } : name(one))),
      steps: expected.steps && keys(expected.steps),
    }),
  }
}

function rename(segments: readonly Segment[], [from, to]: readonly [string, string]): readonly Segment[] {
  const former = from.split('/')
  const at = segments.findIndex((_, start) => former.every((id, next) => segments[start + next]?.id === id))
  if (at < 0) return segments
  const iteration = segments.slice(at, at + former.length).find((each) => each.iteration)?.iteration ?? ''
  const now = (to === '' ? [] : to.split('/')).map((id, index) => ({
    id,
    iteration: index === 0 ? iteration : '',
  }))
  return segments.toSpliced(at, former.length, ...now)
}

/** Returns the step's current name if its key contains the `wanted` segments in order. Keeps iteration suffixes. */
function nameFor(wanted: readonly Segment[], step: Step, loops: ReadonlySet<string>): string | undefined {
  // A test never waits at an early question.
  if (step.kind === 'approve' && step.early) return undefined
  const key = step.key.split('/')
  // A single-step group has been replaced by that step: `consent/approve-1` is now `consent`.
  const isUnwrapped = wanted.length > 1 && step.id !== undefined && wanted.at(-1)?.id === `${step.kind}-1`
  const segments = isUnwrapped ? wanted.slice(0, -1) : wanted
  if (segments.at(-1)?.id !== key.at(-1)) return undefined
  const name = [...key]
  let start = key.length
  for (const { id, iteration } of segments.toReversed()) {
    start = key.slice(0, start).lastIndexOf(id)
    if (start < 0) return undefined
    const from = start
    const loop = key.findIndex((_, at) => at >= from && loops.has(key.slice(0, at + 1).join('/')))
    if (iteration !== '') name[Math.max(loop, start)] += iteration
  }
  return name.slice(start).join('/')
}

const idCount = (name: string): number =>
  withoutIterations(name)
    .split('/')
    .filter((id) => !id.includes('-')).length
