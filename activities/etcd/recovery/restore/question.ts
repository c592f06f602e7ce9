import { z } from 'zod'
import { consequenceList } from '../../../common/consequence-schema.ts'
import { RefusedError } from '../../../common/failure.ts'
import { definePureAction } from '../../../engine/action/pure-action.ts'
import { restorePoint } from '../../backup/continuous/point.ts'
import { branchPoint } from './begin-timeline.ts'
import { consequencesOfRecovery } from './consequences.ts'
import { recoveryFigures, recoveryQuestion } from './figures.ts'
import { replacedLeases } from './replace-leases.ts'

const text = z.string()

const output = z.strictObject({
  list: consequenceList,
  evidence: text.describe('The findings of the survey'),
  loss: z
    .strictObject({ source: text, revision: z.int(), knownRevision: z.int() })
    .describe('The data loss, in the format used by `covers` in an approval and `loss` in a restore'),
  asChosen: z
    .boolean()
    .describe(
      'True if the prepared snapshot has a hash, contains all expected revisions, belongs to this lineage and can be bumped',
    ),
  branch: branchPoint.describe('For timeline.begin'),
  lost: text.describe('A description of the lost writes; "" if there are none'),
  lostRevisions: z.int().describe('Number of lost revisions (log entries for a survivor); -1 if unknown'),
  mayLoseWrites: z
    .boolean()
    .describe('False if the data is known to have every write, so that its leases are valid'),
  replacesLeases: z.boolean().describe('True if the leases must be replaced before the cluster serves'),
  replaced: replacedLeases.describe('The input of that name, for later steps'),
  takenAt: text.describe('Time of the snapshot in UTC'),
  point: restorePoint.describe(
    'The state that is restored. The path is "" if the snapshot is restored as is',
  ),
  paths: z
    .record(text, text)
    .describe('The copy of the snapshot on each host. Empty until the snapshot has been prepared'),
  revision: z
    .int()
    .describe(
      'The revision stored in the snapshot copy. If changes were applied, this is lower than the cluster revision that the copy represents',
    ),
  bumpBy: z.int().describe('The amount to add to `revision` so that no client sees a revision twice'),
  raised: z.int().describe('The sum of `revision` and `bumpBy`'),
  keys: z.array(z.int()).describe('The acceptable key counts for the restored cluster; empty if unknown'),
})

export const recoverQuestion = definePureAction({
  name: 'recover.question',
  title: 'work out what will be lost',
  doc: 'Computes what a recovery preserves and loses. Returns the consequences for the approval request, and structured data for the approval and restore steps. Refuses a snapshot that failed verification. Does not contact any host.',
  subject: ['cluster'],
  input: recoveryQuestion,
  output,
  example: { cluster: 'demo' },
  compute: (asked) => {
    const { survey, planned, compare } = asked.choice
    const { ok = true, whole, fits, why } = asked.snapshot ?? {}
    if (!ok && !(asked.choice.otherNames && whole && fits))
      throw new RefusedError(`This snapshot cannot be used: ${why} Choose another snapshot.`, {
        code: 'restore-impossible',
      })
    const figures = recoveryFigures(asked)
    const findings = survey.summary.split('\n').slice(1)
    if (figures.point.revision < asked.choice.point.revision)
      findings.unshift('Before the unusable changes were found:')
    const { warning: _inList, ...outputs } = figures
    return {
      ...outputs,
      list: consequencesOfRecovery(asked, figures),
      evidence: compare && !planned ? findings.filter(Boolean).join('\n') : '',
    }
  },
})
