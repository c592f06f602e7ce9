import { z } from 'zod'
import { shortForm } from '../../../../views/run/consequences.ts'
import { asJson } from '../../../common/as-json.ts'
import { definePureAction } from '../../../engine/action/pure-action.ts'
import { survey } from '../survey/survey-view.ts'
import { decideRecovery } from './decide.ts'
import { approvalFor, approval } from './approval.ts'
import { decision, recoveryRequest } from './decision.ts'
import { restoreInputs, restoreInputsOf } from './restore-inputs.ts'
import { auditRecordOf, recoveryResult, recoveryResultOf } from './result.ts'
import { evidence, revise, revised } from './revise.ts'

export const recoverDecide = definePureAction({
  name: 'recover.decide',
  title: 'decide how to recover',
  doc: "Chooses the source of a recovery and works out its loss, from recover.survey and the operator's inputs. Refuses if a recovery is not possible, or if the copies have diverged and none was named. Does not contact any host.",
  names: { host: 'location', snapshotHost: 'location' },
  subject: ['cluster'],
  input: recoveryRequest.extend({ survey: survey.describe('The output of recover.survey') }),
  output: decision,
  example: { cluster: 'demo', way: 'survivor' },
  compute: ({ survey: seen, ...request }) => decideRecovery(seen, request),
})

export const recoverRevise = definePureAction({
  name: 'recover.revise',
  title: 'work out what will be lost',
  doc: 'Applies the evidence from a step to the decision, and records the result in the audit log. Returns the decision with its question, the inputs for the restore, and its result so far. Refuses data that failed verification. Does not contact any host.',
  recovery: 'decision',
  subject: ['cluster'],
  input: z.strictObject({
    cluster: recoveryRequest.shape.cluster,
    decision: revised
      .partial({ progress: true })
      .extend({ question: approval.optional() })
      .describe('The output of recover.decide or recover.revise'),
    ...evidence.shape,
  }),
  output: revised.extend({
    question: approval.describe('For the approval'),
    restore: restoreInputs.describe('For the actions'),
    result: recoveryResult.describe("For the runbook's outputs"),
    outlook: z.string().describe('The proposal and its loss, for the advice of a diagnosis'),
    record: z.unknown().describe('The data of the event recovery.decided'),
  }),
  example: { cluster: 'demo' },
  compute: ({ cluster: _cluster, decision: { question: earlier, ...before }, ...found }) => {
    const now = revise(before, found)
    const question = approvalFor(now, earlier?.announced)
    const essence = ['change', 'loss'].flatMap(
      (kind) => question.consequences.find((one) => one.kind === kind) ?? [],
    )
    const outlook = shortForm(essence).join(' ')
    return {
      ...now,
      question,
      outlook,
      restore: restoreInputsOf(now),
      result: recoveryResultOf(now),
      record: asJson(auditRecordOf(now)),
    }
  },
})
