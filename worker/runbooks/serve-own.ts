import { InputError } from '../../activities/common/failure.ts'
import { actionFrom } from '../../activities/custom/custom-action.ts'
import { kindFrom } from '../../activities/custom/custom-kind.ts'
import type { Action } from '../../activities/engine/action/action.ts'
import type { ClusterKind } from '../../activities/engine/action/kind.ts'
import { cached } from '../../dsl/util/cached.ts'
import { followOwn, type Own } from './own-actions.ts'

/**
 * Returns a function that returns the actions and kinds as their files now define them. `say` receives each problem
 * when it appears.
 */
export function serveOwn(
  directories: readonly string[],
  builtIn: ReadonlyMap<string, Action>,
  say?: (line: string) => void,
) {
  const current = followOwn(directories, builtIn)
  let said = new Set<string>()
  const served = cached((own: Own) => {
    const lines = new Set([...own.problems, ...own.warnings])
    for (const line of lines) if (!said.has(line)) say?.(line)
    said = lines
    const custom = own.actions.map((one) => [one.spec.name, actionFrom(one)] as const)
    /** Built-in and custom actions. */
    const actions = Object.assign(new Map([...builtIn, ...custom]), { broken: own.broken })
    const kinds = new Map<string, () => ClusterKind>([
      ...[...own.brokenKinds].map(([name, file]) => [name, () => refuseKind(name, file)] as const),
      ...own.kinds.map((kind) => [kind.name, () => kindFrom(kind, actions)] as const),
    ])
    return { actions, kinds }
  })
  return () => served(current())
}

function refuseKind(name: string, file: string): never {
  throw new InputError(
    `The kind ${name} cannot be used, because ${file} or one of its actions has errors. List them with \`quorate lint ${file}\`.`,
  )
}
