import { shortened } from '../../dsl/util/text.ts'
import { notify } from '../run/announce.ts'
import type { RunSession } from '../run/run-session.ts'

/** Sends a notification, like a `notify` step. A delivery failure does not affect the incident. */
export async function tell({ identity: run }: RunSession, step: string, text: string): Promise<void> {
  await notify({ run, step, text: shortened(text, 4000) }, `notify: ${step}`).catch(() => undefined)
}
