import { InputError } from '../../activities/common/failure.ts'
import { render } from '../../dsl/expression/expression.ts'
import { clustersOfHost, hostInputs, type HostOwners } from '../../dsl/inventory/lock-rules.ts'
import { lockNameRule, type RunLock, validLockName } from '../../dsl/program/lock.ts'
import type { Json, Template } from '../../dsl/program/program.ts'
import { isJsonList } from '../../dsl/util/json.ts'
import { alternatives } from '../../dsl/util/near.ts'
import { messageOf, shortened } from '../../dsl/util/text.ts'
import { Scope } from '../../workflows/interpreter/scope.ts'
import { eachStepAtStart, type RunAtStart } from './each-step-at-start.ts'
import { knownTexts, textsIn } from './named-inputs.ts'

const mostHosts = 10_000
/** Limits the clusters per run, because each lock is a child workflow that is restarted on every continue-as-new. */
const mostClusters = 100

/** Returns the lock for a run without a cluster, or undefined if it needs none. Throws `InputError`. */
export async function chooseLock(run: RunAtStart, inventory: HostOwners): Promise<RunLock | undefined> {
  const { cluster, lock, effect, name } = run.program
  if (lock !== undefined)
    return 'name' in lock ? nameLock(valueOf(lock.name, run)) : hostLock(valueOf(lock.hosts, run), inventory)
  if (cluster !== undefined || effect === 'read') return undefined
  const hosts = (await hostsToChange(run)).filter((host) => Object.hasOwn(inventory.hosts, host))
  return hosts.length === 0 ? { name } : hostLock(hosts, inventory)
}

/**
 * Returns the hosts that the steps might change. Hosts that are chosen at run time are assumed to come from the run's
 * host inputs. If the run has no such inputs, those hosts are unknown and the result is empty.
 */
async function hostsToChange(run: RunAtStart): Promise<readonly string[]> {
  const { program, given } = run
  const hosts = new Set<string>()
  let isComplete = true
  for await (const { step, here } of eachStepAtStart(run)) {
    if (step.kind !== 'uses' || program.actions[step.uses]?.effect === 'read') continue
    for (const input of hostInputs) {
      const { texts, complete } = knownTexts(step.with[input], here)
      for (const host of texts) hosts.add(host)
      isComplete &&= complete
    }
  }
  if (isComplete) return [...hosts]
  const inInputs = Object.entries(program.inputs).flatMap(([input, { type }]) =>
    ['host', 'hosts'].includes(type) ? textsIn(given.inputs[input]) : [],
  )
  return inInputs.length === 0 ? [] : [...hosts, ...inInputs]
}

function valueOf(template: Template, { given }: RunAtStart): Json {
  try {
    return render(template, Scope.of(given).values())
  } catch (error) {
    throw refusal(`cannot be evaluated: ${messageOf(error).replace(/\.$/, '')}`)
  }
}

function nameLock(name: Json): RunLock {
  if (typeof name === 'string' && validLockName.test(name)) return { name }
  throw refusal(`is ${shortened(JSON.stringify(name), 200)}, but ${lockNameRule}`)
}

function hostLock(value: Json, inventory: HostOwners): RunLock {
  const given = isJsonList(value) ? value : [value]
  const wrong = given.find((host) => host !== null && host !== '' && !isHost(host, inventory))
  if (wrong !== undefined) {
    const shown = shortened(JSON.stringify(wrong), 200)
    const others = alternatives(typeof wrong === 'string' ? wrong : '', Object.keys(inventory.hosts))
    throw refusal(`includes ${shown}, which is not a host in the inventory; ${others}`)
  }
  const hosts = [...new Set(textsIn(given))].toSorted()
  const clusters = [...new Set(hosts.flatMap((host) => clustersOfHost(inventory, host)))].toSorted()
  if (hosts.length > mostHosts)
    throw refusal(`covers ${hosts.length} hosts; the limit is ${mostHosts}. Use several runs`)
  if (clusters.length > mostClusters)
    throw refusal(`covers hosts of ${clusters.length} clusters; the limit is ${mostClusters}. Use a fleet`)
  return { hosts, clusters }
}

const isHost = (host: Json, { hosts }: HostOwners): boolean =>
  typeof host === 'string' && Object.hasOwn(hosts, host)

const refusal = (why: string): InputError =>
  new InputError(`The run's lock ${why}${why.endsWith('?') ? '' : '.'} Nothing was changed.`)
