import { fc } from '../support/properties.ts'
import type { CallStep, OnFailure } from '../../dsl/program/program.ts'
import {
  always,
  approve,
  assert,
  call,
  forEach,
  gate,
  group,
  notify,
  program,
  rescuedBy,
  set,
  undoneBy,
  uses,
  wait,
} from './build.ts'
import { type Answer, type Script, ScriptedWorld } from './scripted-world.ts'

/** Generated programs, and the failures and decisions that they meet. */

type Build = ReturnType<typeof uses>

interface Shape {
  readonly kind:
    | 'uses'
    | 'look'
    | 'gate'
    | 'assert'
    | 'set'
    | 'group'
    | 'forEach'
    | 'call'
    | 'approve'
    | 'refuse'
    | 'wait'
    | 'notify'
  readonly undo: 'none' | 'one' | 'checked'
  readonly groupUndo: boolean
  readonly rescue: 'none' | 'one' | 'undone' | 'group'
  readonly always: 'none' | 'look' | 'do'
  readonly noReturn: boolean
  readonly skippable: boolean
  readonly onFailure: OnFailure
  readonly when: boolean
  readonly attempts: number
  readonly inside: readonly Shape[]
}

const shape = (depth: number): fc.Arbitrary<Shape> =>
  fc.record({
    kind: fc.constantFrom<Shape['kind'][]>(
      ...([
        'uses',
        'uses',
        'uses',
        'look',
        'gate',
        'assert',
        'set',
        'approve',
        'refuse',
        'wait',
        'notify',
      ] as const),
      ...(depth > 0 ? (['group', 'forEach', 'call'] as const) : []),
    ),
    undo: fc.constantFrom<Shape['undo'][]>('none', 'one', 'one', 'checked'),
    groupUndo: fc.constantFrom(false, false, true),
    rescue: fc.constantFrom<Shape['rescue'][]>('none', 'none', 'none', 'one', 'undone', 'group'),
    always: fc.constantFrom<Shape['always'][]>('none', 'none', 'none', 'look', 'do'),
    noReturn: fc.integer({ min: 0, max: 9 }).map((number) => number === 0),
    skippable: fc.boolean(),
    onFailure: fc.constantFrom<OnFailure[]>('pause', 'pause', 'pause', 'continue', 'rollback', 'fail'),
    when: fc.integer({ min: 0, max: 9 }).map((number) => number > 0),
    attempts: fc.integer({ min: 1, max: 2 }),
    inside: depth > 0 ? fc.array(shape(depth - 1), { maxLength: 3 }) : fc.constant([]),
  })

function built(shapes: readonly Shape[], prefix: string): readonly Build[] {
  return shapes.map((one, index) => around(one, `${prefix}${index}`))
}

function step(one: Shape, id: string): Build {
  const { skippable, onFailure, attempts } = one
  const options = { skippable, onFailure, ...(one.when ? {} : { if: 'inputs.no' }) }
  const retry = { retry: { attempts, intervalMs: 1, backoff: 1 } }
  const noReturn = one.noReturn ? { noReturn: `${id} was crossed` } : {}
  switch (one.kind) {
    case 'uses':
      return uses(id, 'do', {}, { ...options, ...retry, ...noReturn })
    case 'look':
      return uses(id, 'look.at', {}, { ...options, ...retry })
    case 'gate':
      return gate(id, 'look.at', 'gate.ok', { ...options, ...noReturn })
    case 'assert':
      return assert(id, 'inputs.yes', 'no', options)
    case 'refuse':
      return assert(id, 'inputs.no', 'no', options)
    case 'set':
      return set(id, { [id]: '${{ inputs.yes }}' }, options)
    case 'approve':
      return approve(id, 'go on with ${{ inputs.yes }}?', options)
    case 'wait':
      return wait(id, 5, options)
    case 'notify':
      return notify(id, 'yes is ${{ inputs.yes }}', { skippable, ...(one.when ? {} : { if: 'inputs.no' }) })
    case 'group':
      return group(id, built(one.inside, `${id}_`), options)
    case 'forEach':
      return forEach(id, 'inputs.list', built(one.inside, `${id}_`), options)
    case 'call':
      return call(id, callable, built(one.inside, `${id}_`), { ...options, callee })
  }
}

/** The inputs that all generated steps read. A called runbook gets them under the same names. */
const callable = { yes: '${{ inputs.yes }}', no: '${{ inputs.no }}', list: '${{ inputs.list }}' }
const callee: Partial<CallStep> = {
  inputs: {
    yes: { type: 'boolean', description: '', required: true },
    no: { type: 'boolean', description: '', required: true },
    list: { type: 'list', description: '', required: true },
  },
}

function around(one: Shape, id: string): Build {
  const owner = withUndo(one, step(one, id), id)
  const rescues = one.rescue !== 'none' && one.onFailure !== 'continue' && one.kind !== 'notify'
  const rescued = rescues ? rescuedBy(owner, uses(`${id}_q`, 'look.at'), rescue(one, `${id}_r`)) : owner
  if (one.always === 'none') return rescued
  const action = one.always === 'look' ? 'look.at' : 'do'
  return always(rescued, uses(`${id}_y`, action, {}, { retry }), group(`${id}_g`, [uses(`${id}_z`, action)]))
}

function rescue({ rescue: kind }: Shape, id: string): Build {
  if (kind === 'group') return group(`${id}g`, [uses(id, 'do')])
  return kind === 'one' ? uses(id, 'do') : undoneBy(uses(id, 'do'), uses(`${id}_undo`, 'undo'))
}

const retry = { attempts: 2, intervalMs: 1, backoff: 1 }

function withUndo(one: Shape, owner: Build, id: string): Build {
  const hasBody = one.kind === 'group' || one.kind === 'forEach' || one.kind === 'call'
  if (hasBody ? !one.groupUndo : one.kind !== 'uses' || one.noReturn || one.undo === 'none') return owner
  const undo = uses(`${id}_undo`, 'undo', {}, { skippable: one.skippable })
  return one.undo === 'checked'
    ? undoneBy(owner, uses(`${id}_same`, 'look.same'), undo)
    : undoneBy(owner, undo)
}

export const programs = fc
  .array(shape(2), { minLength: 1, maxLength: 5 })
  .map((shapes) => program('random', built(shapes, 's')))

/** The result of each attempt, chosen by the step's hash and the attempt number. */
export const fates = fc.array(
  fc.constantFrom<('ok' | Exclude<Answer, object>)[]>('ok', 'ok', 'ok', 'ok', 'failed', 'unknown', 'refused'),
  { minLength: 1, maxLength: 40 },
)
export const wills = fc.array(fc.integer({ min: 0, max: 3 }), { minLength: 1, maxLength: 20 })

export const inputs = { yes: true, no: false, list: ['x', 'y'] }
const mostWaits = 12

export class RandomWorld extends ScriptedWorld {
  constructor(fate: readonly ('ok' | Exclude<Answer, object>)[], will: readonly number[], at?: Script['at']) {
    super({
      decide: ({ offers }, number) => {
        if (number > mostWaits) return offers.includes('abort') ? 'abort' : 'reject'
        return offers[(will[number % will.length] ?? 0) % offers.length] ?? 'abort'
      },
      answer: (path, attempt) => {
        const drawn = fate[(hash(path) + attempt) % fate.length] ?? 'ok'
        return drawn === 'ok' ? { output: {} } : drawn
      },
      ...(at ? { at } : {}),
    })
  }
}

const hash = (text: string): number =>
  Array.from(text).reduce((sum, character) => (sum * 31 + character.charCodeAt(0)) % 1_000_003, 7)

