import { InputError } from '../../activities/common/failure.ts'
import { readTextSync } from '../../activities/common/text-file.ts'
import { actionFrom } from '../../activities/custom/custom-action.ts'
import { kindFrom } from '../../activities/custom/custom-kind.ts'
import type { Action } from '../../activities/engine/action/action.ts'
import { type CustomAction, readCustomAction } from '../../dsl/compile/own-action.ts'
import { type CustomKind, readCustomKind } from '../../dsl/compile/own-kind.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { printProblems } from '../../dsl/yaml/print.ts'
import type { Checked } from '../../dsl/yaml/problem.ts'
import type { Own } from './own-actions.ts'

/**
 * Creates actions and kinds that reread their files on each use, so that edits apply immediately. Runbooks are compiled
 * against the declarations loaded at startup, so an action whose declaration has changed is rejected.
 */
export function serveOwn(own: Own, builtIn: ReadonlyMap<string, Action>) {
  const current = new Map(own.actions.map((first) => [first.spec.name, followAction(first)]))
  const actions = Object.assign(new Map(builtIn), { broken: own.broken })
  for (const first of own.actions) {
    const read = current.get(first.spec.name) ?? (() => first)
    const prepare: Action['prepare'] = (raw) => actionFrom(read()).prepare(raw)
    actions.set(first.spec.name, { ...actionFrom(first), prepare })
  }
  const kinds = own.kinds.map((first) => {
    const read = followKind(first, actions)
    return [first.name, () => kindFrom(read(), actions)] as const
  })
  return {
    /** Built-in and custom actions. */
    actions,
    kinds: new Map(kinds),
    /** Throws `InputError` if the file of one of these actions has changed in a way that needs a restart. */
    refuseOutdated: (names: readonly string[]) => names.forEach((name) => current.get(name)?.()),
  }
}

const followAction = ({ file, spec }: CustomAction): (() => CustomAction) =>
  followFile(
    file,
    `The action ${spec.name}`,
    readCustomAction,
    (edited) => JSON.stringify(edited.spec) === JSON.stringify(spec),
  )

const followKind = ({ file, name }: CustomKind, actions: ReadonlyMap<string, Action>): (() => CustomKind) =>
  followFile(
    file,
    `The kind ${name}`,
    (_, text) => readCustomKind(file, text, actions),
    (edited) => edited.name === name,
  )

/** Returns a function that returns the current parsed content of a file, or throws `InputError`. */
function followFile<Value>(
  file: string,
  what: string,
  parse: (file: string, text: string) => Checked<Value>,
  fits: (edited: Value) => boolean,
): () => Value {
  let last: { readonly text: string; readonly value: Value } | undefined
  return () => {
    const text = readOrRefuse(file, what)
    if (last?.text === text) return last.value
    const read = parse(file, text)
    if (!read.ok)
      throw new InputError(
        `${what} was edited and now has errors.\n${printProblems(read.problems, new Map([[file, text]])).trim()}`,
      )
    if (!fits(read.value))
      throw new InputError(
        `${what} is declared differently in ${file} than when the worker started. Restart the worker.`,
      )
    last = { text, value: read.value }
    return read.value
  }
}

function readOrRefuse(file: string, what: string): string {
  try {
    return readTextSync(file)
  } catch (error) {
    throw new InputError(
      `${what} cannot be read: ${messageOf(error)}. Restore the file or restart the worker.`,
    )
  }
}
