import { everyStep, mapInner } from '../program/every-step.ts'
import type { CallStep, Step } from '../program/program.ts'
import { defined } from '../util/json.ts'

/**
 * Gives the steps of a part the keys they would have if written inline: `members/stop` instead of
 * `members/call-2/stop`. This keeps paths stable when steps move into a part. A step stays under the call if it has
 * no id or its id is taken. It also stays there if the call has `undo`, `rescue` or `always`, because those keys
 * find their steps by path.
 */
export function withPartsInPlace(steps: readonly Step[], ids: ReadonlySet<string>): readonly Step[] {
  const taken = new Set<string>()
  const place = (step: Step): Step => {
    const isPlain = step.undo === undefined && step.rescue === undefined && step.always === undefined
    if (step.kind === 'call' && step.part && isPlain) return inPlace(step, ids, taken)
    const inner = mapInner(step, place)
    const { undo, rescue, always } = inner
    return step.kind === 'call' ? { ...step, ...defined({ undo, rescue, always }) } : inner
  }
  return steps.map(place)
}

function inPlace(call: CallStep, ids: ReadonlySet<string>, taken: Set<string>): Step {
  const prefix = call.key.slice(0, call.key.lastIndexOf('/') + 1)
  const inside = (key: string) => key.slice(call.key.length + 1)
  const nameOf = (key: string) => inside(key).split('/')[0] ?? ''
  // Compiler-generated keys contain a dash.
  const isFree = (name: string) => !name.includes('-') && (name === call.id || !ids.has(name))
  const names = everyStep(call.steps).map(({ key }) => nameOf(key))
  const moved = new Set(names.filter((name) => isFree(name) && !taken.has(prefix + name)))
  for (const name of moved) taken.add(prefix + name)
  const key = call.id !== undefined && moved.has(call.id) ? `${call.key}-part` : call.key
  const move = (step: Step): Step => ({
    ...mapInner(step, move),
    key: `${moved.has(nameOf(step.key)) ? prefix : `${key}/`}${inside(step.key)}`,
  })
  return { ...call, key, steps: call.steps.map(move) }
}
