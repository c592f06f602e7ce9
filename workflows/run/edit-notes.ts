import { changedPart, pinnedVersion } from '../../dsl/program/pinned-version.ts'
import { own } from '../../dsl/util/json.ts'
import { listed } from '../../dsl/util/near.ts'
import { present } from '../../dsl/util/text.ts'
import type { Edits } from '../contract/run-api.ts'

/** Says what a plain `retry` does about files that have been edited since the run loaded them. */
export function editNotes(
  run: Parameters<typeof pinnedVersion>[0],
  { runbook, actions }: Edits,
): readonly string[] {
  const isRefused = (name: string): boolean => {
    const pinned = pinnedVersion(run, name)
    return pinned !== undefined && changedPart(pinned, own(actions, name)) !== undefined
  }
  const names = Object.keys(actions)
  const [refused, used] = [names.filter(isRefused), names.filter((name) => !isRefused(name))]
  return present([
    runbook === 'broken' &&
      'The runbook or one of its actions is missing or has errors; see `quorate lint`. The run keeps the steps that it has loaded, but refuses one whose action it cannot read.',
    runbook === true && 'The runbook has been edited, but the run keeps the steps that it has loaded.',
    refused.length > 0 &&
      `The file of ${listed(refused, 5)} has been edited, so a step that uses it is refused.`,
    (runbook === true || refused.length > 0) && 'To go on with the edit, use `quorate retry --reload`.',
    used.length > 0 && `The script of ${listed(used, 5)} has been edited, and the run now uses the new one.`,
  ])
}
