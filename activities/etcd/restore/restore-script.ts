import { dirname } from 'node:path/posix'
import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { externalWalDir, stagingPath } from '../../host/files/names.ts'
import { scratchName } from '../../host/files/places.ts'
import { placeFunctions } from '../../host/inspect/place-functions.ts'

type Run = Pick<ActionContext, 'run'>

/** Returns a run's initial cluster token. It is unique, so restored members never mix with those of another cluster. */
export function restoreToken({ run }: Run): string {
  return `quorate-${run.key}`
}

/** Returns the command that removes the leftovers of a staged or interrupted restore, plus `others`. */
export function discardArgv(context: Run, layout: EtcdLayout, others: readonly string[]): readonly string[] {
  const log = externalWalDir(layout)
  // Earlier releases restored to these paths.
  const former = [
    `${dirname(layout.dataDir)}/.quorate-restore-${context.run.key}.early`,
    ...(log === undefined ? [] : [`${stagingPath(log, context.run)}.early`]),
  ]
  const words = [scratchName('restore', context.run), layout.dataDir, log ?? '', ...former, ...others]
  return ['sh', '-c', discardScript, 'discard', ...words]
}

/** Arguments: name for `scratch_of`, data directory, separate WAL directory or "", other directories. */
const discardScript = String.raw`${placeFunctions}
scratch=$1 data=$2 log=$3
shift 3
for part in "$data" ${'$'}{log:+"$log"}; do
  set -- "$@" "$(scratch_of "$part" "$scratch")" "$(scratch_of "$part" "$scratch.early")"
done
rm -rf -- "$@"
`
