import { StoreError } from '../../../audit/record/store.ts'
import { listRecoveries } from '../../../audit/report/recoveries.ts'
import {
  approverCell,
  flagsOf,
  kindNames,
  lossCell,
  outageCell,
  outcomeCell,
  type RecoveryRow,
} from '../../../audit/report/recovery-row.ts'
import { uncheckedText } from '../../../audit/report/verdict.ts'
import { visiblePart } from '../../../audit/site/site.ts'
import { isTampered } from '../../../audit/verify/integrity.ts'
import type { GatewayOptions } from '../../../chatops/core/gateway-parts.ts'
import type { PastRecovery } from '../../../chatops/message/recoveries-message.ts'
import { Rejected } from '../../../client/errors.ts'
import { NoAuditLog } from '../../command.ts'
import { withRecord } from '../../record.ts'
import { installedTrust } from '../../trust.ts'

/** Reads and verifies the audit log anew for each request. The cause of a failure goes to `log`, and not to the room. */
export const recoveriesReader =
  (environment: NodeJS.ProcessEnv, log: (line: string) => void): GatewayOptions['readRecoveries'] =>
  async ({ maySee, cluster, run, offset, limit }) => {
    const query = { cluster, text: run, limit: offset + limit }
    const listed = await withRecord({ environment }, async (store) =>
      listRecoveries(await visiblePart(store, maySee), query, installedTrust({ environment })),
    ).catch((error: unknown) => {
      if (!(error instanceof NoAuditLog || error instanceof StoreError)) throw error
      log(error.message)
      throw new Rejected(
        "I cannot read the audit log. Check the bot's QUORATE_AUDIT; its output has the cause.",
      )
    })
    // The query's text also matches reasons and results.
    const rows = listed.recoveries.filter(({ workflow }) => workflow.includes(run ?? ''))
    const tampered = rows.filter(({ integrity }) => isTampered(integrity))
    const others = rows.filter((row) => !tampered.includes(row)).slice(offset)
    return {
      recoveries: [...tampered, ...others].map(pastRecovery),
      hasMore: !listed.isComplete,
      unchecked: uncheckedText(listed) || '',
    }
  }

const pastRecovery = (row: RecoveryRow): PastRecovery => ({
  id: row.workflow,
  beganMs: Date.parse(row.began),
  cluster: row.cluster,
  kind: kindNames[row.kind],
  outcome: outcomeCell(row).word,
  trust: isTampered(row.integrity)
    ? 'altered'
    : row.integrity === 'intact' && row.doubts.length === 0
      ? 'intact'
      : 'unverified',
  flags: flagsOf(row).map(({ word }) => word),
  requester: row.requester,
  approvers: approverCell(row),
  reason: row.reason,
  summary: row.summary,
  outage: { short: outageCell(row), long: row.outage },
  lost: { short: lossCell(row), long: row.lost },
})
