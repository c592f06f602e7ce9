import type { z } from 'zod'
import { listed } from '../../../dsl/util/near.ts'
import { ledUntil } from '../../../views/recovery.ts'
import type { RestorePoint } from '../changes/point.ts'
import type { recoveryChoice } from './choice.ts'

/** The short form of a recovery's approval request. It fits on a phone and mentions every warning in the full text. */

interface Asked {
  readonly choice: z.output<typeof recoveryChoice>
  readonly sent?: { readonly hashed: boolean } | undefined
  readonly refusesLogin: boolean
}

interface Figures {
  readonly warning: string
  readonly lostRevisions: number
  readonly takenAt: string
  readonly point: RestorePoint
}

export function briefOf(asked: Asked, figures: Figures): readonly (string | false)[] {
  const { cluster, way, survey, planned, planes, acknowledgeUnreachable: off } = asked.choice
  const warnings = [
    figures.warning !== '' && "maybe another cluster's backup",
    way !== 'start' && !planned && survey.needless !== '' && 'restart suffices',
    asked.sent?.hashed === false && 'no hash',
    asked.refusesLogin && 'password differs',
  ].filter(Boolean)
  const state = survey.verdict === 'yes' ? 'has lost quorum' : 'has no reachable quorum'
  return [
    `${cluster} ${survey.lost ? state : 'is healthy'}.`,
    `Proposed: ${proposalOf(asked, figures)}${planes.length > 0 ? ', with Kubernetes stopped' : ''}.`,
    way === 'start'
      ? 'No data loss is expected.'
      : `Data loss: ${lossOf(asked, figures)}. This cannot be undone.`,
    off.length > 0 && `You confirm that ${listed(off, 3)} ${off.length === 1 ? 'stays' : 'stay'} off.`,
    warnings.length > 0 && `WARNING: ${warnings.join('; ')}.`,
  ]
}

function proposalOf({ choice: { way, startable, member, survey } }: Asked, { point }: Figures): string {
  if (way === 'start') return `start etcd on ${listed(startable, 3)}`
  if (way === 'survivor') return `rebuild it from ${member}`
  return survey.lost ? 'restore a backup' : `stop it and restore revision ${point.revision}`
}

function lossOf(
  { choice: { way, host, survey }, sent }: Asked,
  { lostRevisions, point, takenAt }: Figures,
): string {
  if (way === 'survivor') {
    if (lostRevisions === 0 && !survey.lossByHost[host]?.dropped) return 'none'
    const ledMs = ledUntil(Date.parse(survey.hosts.find((one) => one.host === host)?.leaderLostAt ?? ''))
    return ledMs > 0
      ? `possibly writes after ${utcOf(new Date(ledMs).toISOString())}`
      : 'writes that only other members had'
  }
  if (sent && lostRevisions === 0) return 'none'
  const wholeUntil = utcOf(point.wholeUntil || point.takenAt || takenAt)
  return wholeUntil ? `any writes after ${wholeUntil}` : 'all writes since the backup (age unknown)'
}

const utcOf = (time: string): string =>
  /^\d{4}-/.test(time) ? `${time.slice(0, 19).replace('T', ' ')} UTC` : ''
