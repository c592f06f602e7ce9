import { setTimeout as sleep } from 'node:timers/promises'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import type { ActionCall, Waiting } from '../../../workflows/contract/ports.ts'
import { commandName, type RunHooks } from './direct-run.ts'

/** A command that may change a host, or an action that changes only the cluster or the inventory. */
export interface Change {
  /** The same in every run of a procedure. */
  readonly name: string
  readonly host: string
  /** How long the command took, or 0 for an action. */
  readonly ms: number
}

export interface Cut {
  readonly change: Change
  readonly hosts: 'one' | 'all'
  /** The fraction of the change's duration after which the power fails. If missing, it fails just after the change. */
  readonly during?: number
  /** If true, the power returns only when the run cannot continue, and the run is rolled back if it offers that. */
  readonly isLong: boolean
}

/** The most questions that one power cut may cause. */
const MAX_DECISIONS = 6
/** The retries of one step before a rollback. None helps if a reboot started a member that was not yet fenced. */
const MAX_RETRIES = 2

/**
 * Returns the hooks that list a run's changes, make up to `limit` of the cuts, one at a time, and decide as an operator
 * would. `living` are the hosts that have power.
 */
export function createOutages(lab: HostsLab, living: readonly string[], cuts: readonly Cut[], limit: number) {
  const changes: Change[] = []
  const made: ReturnType<typeof outageOf>[] = []
  const failures: string[] = []
  const counts = new Map<string, number>()
  const withCommands = new Set<string>()
  const restore = async () => made.at(-1)?.restore()

  /** Returns the function to call when the change has ended. */
  function begin({ step, undo }: ActionCall, what: string, host: string, isTimed: boolean) {
    const label = `${step} (${what} on ${host})`
    counts.set(label, (counts.get(label) ?? 0) + 1)
    const name = `${label} #${counts.get(label)}`
    const beganMs = Date.now()
    const isFree = !undo && made.length < limit && made.every(({ isOver }) => isOver())
    const cut = isFree ? cuts.find(({ change }) => change.name === name) : undefined
    const outage = cut && outageOf(lab, cut.hosts === 'one' ? [host] : living, cut)
    if (outage) made.push(outage)
    if (outage && cut.during !== undefined)
      // A failure is thrown again when the change ends.
      void sleep(cut.during * cut.change.ms)
        .then(outage.begin)
        .catch(() => undefined)
    return async () => {
      changes.push({ name, host, ms: isTimed ? Date.now() - beganMs : 0 })
      await outage?.begin()
    }
  }

  async function decide({ failure, offers, rollingBack }: Waiting) {
    failures.push(`${failure.step}: ${failure.message}`)
    const outage = made.at(-1)
    if (!outage || outage.decisions.length === MAX_DECISIONS) throw new Error('The run cannot continue.')
    await outage.restore()
    // An operator who is asked again gives the cluster time to elect a leader.
    await sleep(outage.decisions.length * 1000)
    const retries = outage.decisions.filter((decision) => decision === `retry at ${failure.step}`).length
    // A rollback that is no longer possible returns to the same question.
    const wasRefused = outage.decisions.includes(`rollback at ${failure.step}`)
    const givesUp = !wasRefused && (outage.cut.isLong || retries === MAX_RETRIES)
    const kind = givesUp && !rollingBack && offers.includes('rollback') ? 'rollback' : 'retry'
    if (!offers.includes(kind)) throw new Error(`The run offers only ${offers.join(', ')}.`)
    outage.decisions.push(`${kind} at ${failure.step}`)
    return kind
  }

  const hooks: RunHooks = {
    async onChange(sent, call) {
      withCommands.add(call.step)
      return begin(call, commandName(sent), sent.host, true)
    },
    async aroundAction(call, perform, isChange) {
      // A gate would wait for the host for minutes.
      if (call.gate) await restore()
      const output = await perform()
      const { host } = call.with
      const affected = typeof host === 'string' && living.includes(host) ? host : (living[0] ?? '')
      if (isChange && /^(etcd|inventory)\./.test(call.action) && !withCommands.has(call.step))
        await begin(call, call.action, affected, false)()
      return output
    },
    onFailure: decide,
  }
  return { hooks, changes, made, failures, restore }
}

/** One power cut. Both of its functions can be called repeatedly. */
function outageOf(lab: HostsLab, hosts: readonly string[], cut: Cut) {
  let [off, on]: (Promise<unknown> | undefined)[] = []
  let isOver = false
  const decisions: string[] = []
  async function restore(): Promise<void> {
    if (off === undefined) return
    await (on ??= off.then(() => Promise.all(hosts.map((host) => lab.boot(host)))))
    isOver = true
  }
  async function begin(): Promise<void> {
    await (off ??= Promise.all(hosts.map((host) => lab.kill(host))))
    if (!cut.isLong) await restore()
  }
  return { cut, decisions, begin, restore, isOver: () => isOver }
}
