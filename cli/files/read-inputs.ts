import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { workersMachine } from '../../dsl/inventory/workers-machine.ts'
import { type Invocation, UsageError } from '../command.ts'
import { joinedUp } from '../home.ts'
import { systems } from '../../dsl/systems.ts'

/** The flags for the inputs of a run. */
export const inputFlags = {
  cluster: { short: 'c', value: 'CLUSTER', help: 'short for --input cluster=CLUSTER' },
  input: { short: 'i', multiple: true, value: 'NAME=VALUE', help: 'a runbook input; can be repeated' },
}

export const snapshotFlag = {
  snapshot: {
    value: 'FILE',
    help: `a snapshot on this machine; short for the inputs snapshotHost=${workersMachine} and snapshotPath (backupHost and backupPath for a drill)`,
  },
}

/** Returns the inputs of `--input`, `--cluster` and `--snapshot`. */
export function readRunInputs(invocation: Invocation): Readonly<Record<string, string>> {
  const { positionals, flags, local, environment } = invocation
  const file = flags.text('snapshot')
  const what = systems.some(({ runbooks }) => runbooks.drill === (positionals[0] ?? ''))
    ? 'backup'
    : 'snapshot'
  if (file !== undefined && local === undefined && joinedUp(environment) === undefined)
    throw new UsageError(
      `--snapshot requires a worker on this machine: add --local. If the file is on another worker's machine, set the inputs ${what}Host=${workersMachine} and ${what}Path.`,
    )
  if (file !== undefined && !existsSync(file))
    throw new UsageError(`--snapshot: file ${resolve(file)} not found.`)
  const snapshot = file === undefined ? [] : [`${what}Host=${workersMachine}`, `${what}Path=${resolve(file)}`]
  return readInputs([...flags.texts('input'), ...snapshot], flags.text('cluster'))
}

/**
 * Merges `NAME=VALUE` strings and `--cluster` into one object. Values stay strings; the runbook defines their types.
 */
export function readInputs(
  texts: readonly string[],
  cluster: string | undefined,
): Readonly<Record<string, string>> {
  const inputs = new Map<string, string>(cluster === undefined ? [] : [['cluster', cluster]])
  for (const text of texts) {
    const at = text.indexOf('=')
    if (at <= 0) throw new UsageError(`Invalid --input value "${text}": expected NAME=VALUE.`)
    const name = text.slice(0, at).trim()
    const value = text.slice(at + 1)
    if (inputs.has(name) && inputs.get(name) !== value) {
      throw new UsageError(
        `Conflicting values for the input ${name}: ${inputs.get(name)} and ${value}. To pass a list, separate its items with commas.`,
      )
    }
    inputs.set(name, value)
  }
  return Object.fromEntries(inputs)
}
