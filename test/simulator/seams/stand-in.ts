import { ActionError } from '../../../activities/common/failure.ts'
import type { ActionContext } from '../../../activities/engine/action/action.ts'
import { jobKey } from '../../../activities/engine/action/job-key.ts'
import type { RemoteHost } from '../../../activities/host/ssh/remote-host.ts'
import { settle } from '../world/raft.ts'
import { answersSsh, type Host, hostNamed, type World } from '../world/world.ts'

type AnyFunction = (...given: never[]) => unknown

/** launch.mjs lets each function that is passed to `standIn` be rebound in its own module. */
declare const rebinders: Map<AnyFunction, (other: AnyFunction) => void>

/** Replaces a function of the product for all its callers, and returns the original. */
export function standIn<Real extends AnyFunction>(
  real: Real,
  simulated: (...given: Parameters<NoInfer<Real>>) => ReturnType<NoInfer<Real>>,
): Real {
  const rebind = rebinders.get(real)
  if (!rebind) throw new Error(`${real.name} is not an exported function of the product.`)
  rebind(simulated)
  return real
}

/** The story that is being played. */
export const stage = {
  world: undefined as unknown as World,
  /** The calls for which the world has no answer. The product may swallow the error, so they are also kept here. */
  gaps: [] as Error[],
}

export function outsideModel(what: string): never {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = 8
  const gap = new Error(
    `The simulator has no stand-in for ${what} (see "The model" in docs/development/simulator.md)`,
  )
  Error.stackTraceLimit = stackTraceLimit
  stage.gaps.push(gap)
  throw gap
}

/** Returns the state of a host. Throws like SSH if it cannot be reached. */
export function logIn({ name }: Pick<RemoteHost, 'name'>): Host {
  const host = hostNamed(stage.world, name)
  if (!answersSsh(host))
    throw new ActionError(`Could not connect to ${name} over SSH: the connection timed out.`)
  return host
}

/** Returns a stand-in for a read whose result does not depend on anything that the world has. */
export const always =
  <Value>(value: Value) =>
  async (host: Pick<RemoteHost, 'name'> | { readonly remote: RemoteHost }): Promise<Value> => {
    logIn('remote' in host ? host.remote : host)
    return value
  }

/** Changes a host. A plan stops here. */
export function change<Result>(remote: RemoteHost, transition: (host: Host) => Result): Result {
  remote.refuseTransfer?.('a change')
  try {
    return transition(logIn(remote))
  } finally {
    settle(stage.world)
  }
}

/** Like `change`, but a repeated step gets the earlier result, as from a remote job. */
export function changeOnce<Result>(
  { remote, context }: { readonly remote: RemoteHost; readonly context: ActionContext },
  transition: (host: Host) => Result,
  part?: string,
): Result {
  const key = jobKey(context, part)
  return change(remote, (host) => remembered(host.notes, key, () => transition(host)) as Result)
}

export function remembered<Key, Value>(known: Map<Key, Value>, key: Key, compute: () => Value): Value {
  if (!known.has(key)) known.set(key, compute())
  return known.get(key) as Value
}
