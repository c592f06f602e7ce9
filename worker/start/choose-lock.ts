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
/** Each is a child workflow, which the run starts again whenever it continues as new. */
const mostClusters = 100

/** Returns what a run without a cluster locks. Undefined for one that needs no such lock. Throws `InputError`. */
export async function chooseLock(run: RunAtStart, inventory: HostOwners): Promise<RunLock | undefined> {
  const { cluster, lock, effect, name } = run.program
  if (lock !== undefined)
    return 'name' in lock ? nameLock(valueOf(lock.name, run)) : hostLock(valueOf(lock.hosts, run), inventory)
  if (cluster !== undefined || effect === 'read') return undefined
  const hosts = (await hostsToChange(run)).filter((host) => Object.hasOwn(inventory.hosts, host))
  return hosts.length === 0 ? { name } : hostLock(hosts, inventory)
}

/**
 * The hosts that the steps may change. If the run chooses some of them later, it is taken to choose among the hosts in
 * its inputs. Without such inputs the hosts are unknown, and none is returned.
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
    throw refusal(`has ${shown}, which is no host of the inventory; ${others}`)
  }
  const hosts = [...new Set(textsIn(given))].toSorted()
  const clusters = [...new Set(hosts.flatMap((host) => clustersOfHost(inventory, host)))].toSorted()
  if (hosts.length > mostHosts)
    throw refusal(`has ${hosts.length} hosts, and the limit is ${mostHosts}. Use several runs`)
  if (clusters.length > mostClusters)
    throw refusal(`has hosts of ${clusters.length} clusters, and the limit is ${mostClusters}. Use a fleet`)
  return { hosts, clusters }
}

const isHost = (host: Json, { hosts }: HostOwners): boolean =>
  typeof host === 'string' && Object.hasOwn(hosts, host)

const refusal = (why: string): InputError =>
  new InputError(`The lock of the run ${why}${why.endsWith('?') ? '' : '.'} Nothing was touched.`)
