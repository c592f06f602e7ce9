import { attempt } from '../../activities/common/failure.ts'
import { requireSecret } from '../../activities/common/redact/secret-value.ts'
import { hostInputs, type HostOwners, whyOutsideLock } from '../../dsl/inventory/lock-rules.ts'
import { lockLabel, type RunLock } from '../../dsl/program/lock.ts'
import type { CallStep, Template } from '../../dsl/program/program.ts'
import { own, recordOf } from '../../dsl/util/json.ts'
import { alternatives } from '../../dsl/util/near.ts'
import { shortened } from '../../dsl/util/text.ts'
import type { LoadedRun, StartRefusal } from '../../workflows/contract/run-api.ts'
import { summaryOf } from '../../workflows/interpreter/summary.ts'
import { knownValues } from '../../workflows/plan/plan-knowledge.ts'
import type { StartContext, StepAtStart } from '../../workflows/plan/steps-at-start.ts'
import { certainFailures } from './check-expressions.ts'
import { eachStepAtStart, type RunAtStart } from './each-step-at-start.ts'
import { knownTexts, namedInputsOf, type NamingAction } from './named-inputs.ts'
import type { NameKind } from '../../dsl/program/action-spec.ts'
import { isNoHost } from '../../dsl/inventory/backup-settings.ts'
import { actionOf } from '../../dsl/inventory/availability.ts'

/** Everything that a name in a runbook can refer to. */
export interface NamesOfWorker {
  readonly catalogue: ReadonlyMap<string, NamingAction>
  readonly inventory: HostOwners
  /** Empty if the worker has no channels or cannot read them. Channel names are then not checked. */
  readonly channels: readonly string[]
}

const mostReasons = 5

/**
 * Validates the host, cluster, member and secret names that are known at the start, in every step that might run. For a
 * run without a cluster, also checks that `lock` covers the changes. An unknown channel is only a warning, because a
 * notification never fails a run. An expression that is certain to fail refuses the run too.
 */
export async function checkNames(
  run: RunAtStart,
  lock: RunLock | undefined,
  known: NamesOfWorker,
): Promise<Pick<LoadedRun, 'refusal' | 'warnings'>> {
  const check = new NameCheck(lock, known)
  const reasons = new Set<string>()
  let first: Omit<StartRefusal, 'why'> | undefined
  for await (const one of eachStepAtStart(run)) {
    for await (const why of check.reasonsAgainst(one)) {
      const { step, here } = one
      first ??= { step: here.path, summary: summaryOf(step, run.program.actions, knownValues(here)) }
      if (reasons.add(why).size >= mostReasons) break
    }
    if (reasons.size >= mostReasons) break
  }
  return {
    ...(first && { refusal: { ...first, why: [...reasons].join(' ') } }),
    warnings: [...check.unknownChannels]
      .slice(0, mostReasons)
      .map(
        (name) => `${unknown('The worker has no channel', name, known.channels)} It will not be notified.`,
      ),
  }
}

/** Checks the steps in order, because a step can create something that a later step refers to. */
class NameCheck {
  readonly unknownChannels = new Set<string>()
  readonly #lock: RunLock | undefined
  readonly #known: NamesOfWorker
  readonly #checked = new Set<string>()
  /** The members that earlier steps add to the inventory. `all` if their names are not known. */
  #added: Set<string> | 'all' = new Set()
  /** True if an earlier step might write a file on the worker's machine. */
  #writesFiles = false

  constructor(lock: RunLock | undefined, known: NamesOfWorker) {
    this.#lock = lock
    this.#known = known
  }

  async *reasonsAgainst(one: StepAtStart): AsyncGenerator<string> {
    const { step, here, callee } = one
    yield* certainFailures(one)
    if (step.kind === 'manual') this.#writesFiles = true
    if (step.kind === 'notify') this.#noteChannels(knownTexts(step.to, here).texts)
    if (step.kind === 'call' && callee) yield* this.#against(step, callee)
    const action = this.#known.catalogue.get(actionOf(step))
    if (action === undefined || !('with' in step)) return
    const [cluster = ''] = knownTexts(step.with['cluster'], here).texts
    for (const [input, kind] of namedInputsOf(action))
      for (const name of knownTexts(step.with[input] ?? defaultOf(action, input), here).texts) {
        if (kind === 'newMember' || kind === 'anyMember' || (kind === 'location' && isNoHost(name))) continue
        const why = await this.#whyUnknown(kind, name, cluster, `${input} of ${action.name}`)
        if (why !== undefined) yield why
      }
    if (action.effect !== 'read') yield* this.#change(action, step.with, here, cluster)
  }

  *#change(action: NamingAction, given: Templates, here: StartContext, cluster: string): Generator<string> {
    const { name, effect, ofUser, names = {} } = action
    if (ofUser && names['host'] === undefined) this.#writesFiles = true
    const adding = Object.keys(names).find((input) => names[input] === 'newMember')
    if (adding !== undefined && this.#added !== 'all') {
      const { texts, complete } = knownTexts(given[adding], here)
      this.#added = complete ? new Set([...this.#added, ...texts]) : 'all'
    }
    if (this.#lock === undefined) return
    const hosts = hostInputs.flatMap((input) => knownTexts(given[input], here).texts)
    const why = whyOutsideLock({ name, effect, with: { cluster, hosts } }, this.#lock, this.#known.inventory)
    if (why !== undefined) yield why
  }

  async #whyUnknown(
    kind: NameKind,
    name: string,
    cluster: string,
    where: string,
  ): Promise<string | undefined> {
    const key = JSON.stringify([kind, name, kind === 'member' && cluster])
    if (this.#checked.has(key)) return undefined
    this.#checked.add(key)
    const { clusters } = this.#known.inventory
    if (kind === 'host' || kind === 'location') return whyNoHost(this.#known.inventory, name)
    if (kind === 'cluster') return whyNotAmong(clusters, name, 'The inventory has no cluster')
    if (kind === 'secret') return this.#whyUnreadable(name, where)
    const members = own(clusters, cluster)?.members
    if (members === undefined || this.#added === 'all' || this.#added.has(name)) return undefined
    return whyNotAmong(members, name, `The cluster ${cluster} has no member`)
  }

  async #whyUnreadable(reference: string, where: string): Promise<string | undefined> {
    if (this.#writesFiles && reference.startsWith('file:')) return undefined
    const read = await attempt(() => requireSecret(reference, where))
    return 'why' in read ? read.why : undefined
  }

  #noteChannels(names: readonly string[]): void {
    const { channels } = this.#known
    for (const name of names)
      if (channels.length > 0 && !channels.includes(name)) this.unknownChannels.add(name)
  }

  /** A called runbook does not acquire its own lock. Checks that the caller's lock covers what that runbook needs. */
  *#against({ call, lock: wanted }: CallStep, callee: StartContext): Generator<string> {
    if (wanted === undefined) return
    const { name, hosts } = this.#lock ?? {}
    const { texts } = knownTexts('name' in wanted ? wanted.name : wanted.hosts, callee)
    const missing = texts.filter((one) => ('name' in wanted ? one !== name : !hosts?.includes(one)))
    if (missing.length === 0 && ('name' in wanted ? texts.length > 0 : hosts !== undefined)) return
    const what =
      missing.length === 0 ? 'something that is not known at the start' : lockLabel({ hosts: missing })
    yield `"${call}" locks ${what}, but this run does not. Give both runbooks the same "lock", or start "${call}" as a separate run.`
  }
}

type Templates = Readonly<Record<string, Template>>

function defaultOf({ input }: NamingAction, field: string): Template | undefined {
  const value = recordOf(recordOf(input['properties'])[field])['default']
  return typeof value === 'string' ? { kind: 'literal', value } : undefined
}

/** Returns an error message if the host is not in the inventory, otherwise undefined. */
export const whyNoHost = ({ hosts }: HostOwners, name: string): string | undefined =>
  whyNotAmong(hosts, name, 'The inventory has no host')

const whyNotAmong = (all: object, name: string, lacks: string): string | undefined =>
  Object.hasOwn(all, name) ? undefined : unknown(lacks, name, Object.keys(all))

function unknown(lacks: string, name: string, known: readonly string[]): string {
  const others = alternatives(name, known)
  return `${lacks} ${JSON.stringify(shortened(name, 200))}; ${others}${others.endsWith('?') ? '' : '.'}`
}
