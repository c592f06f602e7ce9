import { silencesFor } from '../../dsl/alerts/silence.ts'
import { own, recordOf } from '../../dsl/util/json.ts'
import { messageOf } from '../../dsl/util/text.ts'
import type { ActionRequest } from '../../workflows/contract/ports.ts'
import type { RunStatus } from '../../workflows/contract/run-api.ts'
import { loadAlertRules } from './alert-rules.ts'
import { type Alertmanager, openAlertmanagers, type StoredSilence } from './alertmanager.ts'
import { withResponseTimeout } from '../monitoring/answer-within.ts'
import type { AroundStep } from '../steps/step-hooks.ts'
import type { WorkerParts } from '../parts.ts'
import { describeWorkflow } from '../locks/describe.ts'
import { readHealthyMembers } from '../steps/members-down.ts'
import { reporter } from '../repeat.ts'

const lastsMs = 2 * 60_000
const lookEveryMs = 15_000

/** The owner of a silence. It is stored in the silence's comment, so that any worker can renew or expire it. */
interface Owner {
  readonly member: string
  readonly cluster: string
  readonly key: string
  readonly run: string
}

const commentOf = ({ member, cluster, key, run }: Owner): string =>
  `Planned work on ${member} of ${cluster} (${key}) by the run ${run}`

function ownerOf({ comment }: StoredSilence): Owner | undefined {
  const [, member, cluster = '', key = '', run = ''] =
    /^Planned work on (\S+) of (\S+) \((\S+)\) by the run (.+)$/s.exec(comment) ?? []
  return member === undefined ? undefined : { member, cluster, key, run }
}

/** Silences a member's alerts while a run disrupts it. This is best effort: a run never depends on it. */
export class Silences {
  readonly #parts: WorkerParts
  /** The alert rules file. */
  readonly #file: string
  /** The comments of the silences whose steps are running on this worker. */
  readonly #working = new Set<string>()
  readonly #reportOnce = reporter((line) => this.#parts.say(line))
  #timer: NodeJS.Timeout | undefined

  constructor(parts: WorkerParts, file: string) {
    this.#parts = parts
    this.#file = file
  }

  readonly hook: AroundStep = async ({ action, request }, perform) => {
    const comment =
      action.effect === 'disrupt' ? await this.#begin(request).catch(this.#report('the rules')) : undefined
    if (comment === undefined) return perform()
    this.#working.add(comment)
    return perform().finally(() => this.#working.delete(comment))
  }

  keep(): this {
    this.#timer = setInterval(() => void this.#tend(), lookEveryMs).unref()
    return this
  }

  async close(): Promise<void> {
    clearInterval(this.#timer)
  }

  /** Renews the silences of members that are down as planned, and expires those of failed or finished runs. */
  async #tend(): Promise<void> {
    await this.#inEach(async (manager) => {
      const groups = new Map<string, readonly StoredSilence[]>()
      for (const one of await manager.silences())
        groups.set(one.comment, [...(groups.get(one.comment) ?? []), one])
      for (const silences of groups.values()) await this.#tendTo(manager, silences)
    }).catch(this.#report('the rules'))
  }

  async #begin({ run, with: input }: ActionRequest): Promise<string | undefined> {
    const [rules, inventory] = [await loadAlertRules(this.#file), await this.#parts.environment.inventory()]
    const { host: onHost, member: named, cluster: given } = recordOf(input)
    const cluster = own(inventory.clusters, (typeof given === 'string' && given) || run.cluster || '')
    const [member, host] =
      Object.entries(cluster?.members ?? {}).find(([name, on]) => on === onHost || name === named) ?? []
    if (cluster === undefined || member === undefined || host === undefined) return undefined
    const comment = commentOf({ member, cluster: cluster.name, key: run.key, run: run.id })
    await this.#inEach(async (manager) => {
      const untilMs = Date.now() + lastsMs
      const there = (await manager.silences()).filter((one) => one.comment === comment)
      const wanted = silencesFor(rules, inventory, cluster, host)
      if (there.length >= wanted.length) await Promise.all(there.map((one) => manager.renew(one, untilMs)))
      else await Promise.all(wanted.map((matchers) => manager.add(matchers, comment, untilMs)))
    })
    return comment
  }

  async #tendTo(manager: Alertmanager, silences: readonly StoredSilence[]): Promise<void> {
    const [first] = silences
    const owner = first && ownerOf(first)
    if (owner === undefined) return
    // If Temporal is not responding, no run can progress, so let the silence expire.
    const state = await withResponseTimeout(5000, () => this.#stateOf(owner)).catch(() => 'unknown' as const)
    if (state === 'unknown') return
    if (state === 'works') {
      if (this.#working.has(commentOf(owner)) || !(await this.#isHealthy(owner)))
        await Promise.all(silences.map((one) => manager.renew(one, Date.now() + lastsMs)))
      return
    }
    // Prometheus only resolves an alert some time after the member is back.
    const muting = state === 'done' ? await manager.muting() : new Set()
    await Promise.all(silences.filter(({ id }) => !muting.has(id)).map((one) => manager.end(one)))
  }

  /** Returns the state of a silence's run: `unknown` if it is not found, e.g. if another installation started it. */
  async #stateOf({ run, key }: Owner): Promise<'works' | 'done' | 'failed' | 'unknown'> {
    const { client } = this.#parts
    const found = await describeWorkflow(client, run)
    if (found?.raw.workflowExecutionInfo?.firstRunId !== key) return 'unknown'
    if (found.status.name !== 'RUNNING') return found.status.name === 'COMPLETED' ? 'done' : 'failed'
    const { waiting } = (await client.workflow.getHandle(run).query<RunStatus>('status')).view
    return waiting !== undefined && waiting.approval === undefined ? 'failed' : 'works'
  }

  async #isHealthy(owner: Owner): Promise<boolean> {
    return (await readHealthyMembers(this.#parts.environment, owner, 10_000)).includes(owner.member)
  }

  async #inEach(work: (manager: Alertmanager) => Promise<void>): Promise<void> {
    const managers = await openAlertmanagers(await loadAlertRules(this.#file), this.#file)
    this.#reportOnce('the rules', undefined)
    await Promise.all(
      managers.map((manager) =>
        work(manager).then(() => this.#reportOnce(manager.url, undefined), this.#report(manager.url)),
      ),
    )
  }

  /** Logs a failure, but not again until its message changes. */
  #report(subject: string): (error: unknown) => undefined {
    return (error) => {
      const line = `Alerts for planned work are not being silenced because of a problem with ${subject}: ${messageOf(error)}`
      this.#reportOnce(subject, line)
      return undefined
    }
  }
}
