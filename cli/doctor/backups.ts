import { ActionError, attempt } from '../../activities/common/failure.ts'
import { withinTime } from '../../activities/common/within-time.ts'
import { unrecorded } from '../../activities/engine/action/record.ts'
import { createEnvironment, pluginOf } from '../../activities/environment.ts'
import type { Cluster, Inventory } from '../../dsl/inventory/inventory.ts'
import { closeAfter } from '../../dsl/util/attempt.ts'
import { checkAll } from '../check-all.ts'
import { type DoctorFinding, findingsOf } from './finding.ts'
import { furtherProblems } from '../../views/backup-verdict.ts'

const { ok, warning, unknown } = findingsOf('backups')

const limitMs = 30_000

/** Asks for each cluster whether it could be recovered from its backups. Runs work without backups, so none is a problem. */
export function checkBackups(
  inventory: Inventory,
  stateDirectory: string,
  say: (line: string) => void,
): Promise<readonly DoctorFinding[]> {
  const environment = createEnvironment({
    loadInventory: async () => inventory,
    record: unrecorded,
    stateDirectory,
  })
  const check = async (cluster: Cluster): Promise<readonly DoctorFinding[]> => {
    const { name } = cluster
    const judge = pluginOf(cluster)?.judgeBackups
    if (!judge) return []
    const late = () => new ActionError(`They were not listed within ${limitMs / 1000} s.`)
    const limits = { ms: limitMs, signal: new AbortController().signal }
    const judged = await attempt(() => withinTime(limits, (signal) => judge(environment, name, signal), late))
    const remedy = `See \`quorate backups ${name}\`.`
    if ('why' in judged) return [unknown(`Could not check the backups of ${name}. ${judged.why}`, remedy)]
    const { answer, summary } = judged.value
    const text = `Could ${name} be recovered from its backups? ${summary}`
    const others = furtherProblems(judged.value)
    return [
      answer === 'yes' ? ok(text) : warning(text, remedy),
      ...others.map(({ message }) => warning(`${name}: ${message}`, remedy)),
    ]
  }
  return closeAfter(environment, async () =>
    (await checkAll(Object.values(inventory.clusters), { noun: 'clusters', say }, check)).flat(),
  )
}
