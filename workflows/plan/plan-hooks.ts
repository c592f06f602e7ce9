import { modelStanding } from '../../dsl/inventory/cluster-model.ts'
import { hostsNamedBy } from '../../dsl/inventory/lock-rules.ts'
import { hooksOf, hookSummary } from '../../dsl/program/hooks.ts'
import type { HookEvent, UsesStep } from '../../dsl/program/program.ts'
import type { Values } from '../../dsl/util/json.ts'
import type { PlanContext, PlanLines } from './plan-lines.ts'

type Place = Pick<PlanContext, 'depth' | 'happens'>

/** Lists a run's hooks where they are expected. They are not previewed, because the members' health decides on them. */
export class PlanHooks {
  readonly #lines: PlanLines
  #hasBegun = false
  /** The member that is out of service. */
  #out: string | undefined
  /** The members that have been in service, as `NAME@HOST`. */
  readonly #known = new Set<string>()
  readonly #paths = new Set<string>()

  constructor(lines: PlanLines) {
    this.#lines = lines
  }

  /** Call this before the line of a change, and before the model follows it. */
  beforeChange({ uses }: UsesStep, input: Values, here: PlanContext): void {
    const { start, notes } = this.#lines
    if (start.program.hooks === undefined) return
    const { members = [] } = notes.model ?? {}
    const isDown = notes.model ? modelStanding(notes.model).margin < 0 : here.quorum === 'lost'
    if (!this.#hasBegun) {
      for (const { name, host, up } of members) if (up && !isDown) this.#known.add(`${name}@${host}`)
      if (!isDown) this.#add('beforeRun', here)
      else notes.leaveOpen('The cluster is down, so no hook runs before its members are back.')
    }
    this.#hasBegun = true
    if (isDown || start.program.actions[uses]?.effect !== 'disrupt' || 'hosts' in input) return
    const [host] = hostsNamedBy(input)
    const target = members.find((one) =>
      host === undefined ? one.name === input['member'] : one.host === host,
    )
    if (target === undefined || target.name === this.#out) return
    this.#returnAll(here)
    this.#add('beforeMember', here, target.name)
    this.#out = target.name
  }

  afterGate(here: PlanContext): void {
    const isUp = this.#lines.notes.model?.members.some(
      ({ name, host, up }) => up && name === this.#out && this.#known.has(`${name}@${host}`),
    )
    if (isUp) this.#returnAll(here)
  }

  atEnd(): void {
    if (!this.#hasBegun) return
    const top = { depth: 0, happens: 'yes' } as const
    this.#returnAll(top)
    this.#add('afterRun', top)
  }

  #returnAll(place: Place): void {
    for (const { name, host, up } of this.#lines.notes.model?.members ?? []) {
      const address = `${name}@${host}`
      if (!up || (name !== this.#out && this.#known.has(address))) continue
      this.#known.add(address)
      this.#add('afterMember', place, name)
      if (name === this.#out) this.#out = undefined
    }
  }

  #add(event: HookEvent, { depth, happens }: Place, member?: string): void {
    for (const hook of hooksOf(this.#lines.start.program, event)) {
      const first = member === undefined ? hook.key : `${hook.key}[${member}]`
      const step = this.#paths.has(first) ? `${hook.key}[${member}.${this.#paths.size}]` : first
      this.#paths.add(step)
      const said = hook.program?.title ?? hook.problem ?? ''
      this.#lines.notes.add({
        step,
        kind: 'hook',
        effect: hook.program?.effect ?? 'change',
        summary: hookSummary(hook, member),
        depth,
        happens,
        certainty: 'sure',
        said,
      })
    }
  }
}
