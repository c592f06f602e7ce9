import { scheduleActivity } from '@temporalio/workflow'
import { shortened } from '../../dsl/util/text.ts'
import type { NotifyRequest } from '../contract/notices.ts'
import { notifying } from '../run/announce.ts'
import type { RunSession } from '../run/run-session.ts'

/** Sends a notification, like a `notify` step. A delivery failure does not affect the incident. */
export async function tell({ identity: run }: RunSession, step: string, text: string): Promise<void> {
  const notice: NotifyRequest = { run, step, text: shortened(text, 4000) }
  await scheduleActivity('quorate.notify', [notice], { ...notifying, summary: `notify: ${step}` }).catch(
    () => undefined,
  )
}
