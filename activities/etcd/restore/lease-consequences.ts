import { listed } from '../../../dsl/util/near.ts'
import { countOf } from '../../../dsl/util/text.ts'
import { revivedLeases } from '../../../views/recovery.ts'
import { consequence, type FoundConsequence } from '../../common/consequence-schema.ts'
import type { LeaseCensus } from '../leases/census.ts'
import { type RecoveryFigures, type RecoveryQuestion, chosenBackup } from './figures.ts'

const onHold =
  "its leader lock is taken over, its member, sync and failover keys are deleted, and it is paused until its servers have reported. A running primary keeps its role. Otherwise the server that has all rows is promoted, or nobody if that cannot be determined. Patroni's dynamic configuration reverts to the restored one."

/** Lists a restore's effects on locks. Until the data has been read, the figures are those of the latest backup. */
export function consequencesForLeases(
  { choice, plan, replaced, sent }: RecoveryQuestion,
  { mayLoseWrites, replacesLeases }: RecoveryFigures,
): FoundConsequence[] {
  const isRead = replaced.beganAt !== ''
  const census = isRead
    ? replaced.census
    : ((sent ? sent.backups[0] : chosenBackup(choice, plan))?.leased ?? choice.survey.newestBackup.leased)
  const patroni = listed(census?.patroni ?? [], 5)
  if (!mayLoseWrites)
    return consequence(
      'note',
      'leases-kept',
      `No write is lost, so leases and locks stay valid${patroni && `, and the keys of Patroni (${patroni}) are not changed`}.`,
    )
  const counted = census
    ? `${isRead ? 'The data has' : 'The backup counted'} ${keysText(census)}.`
    : 'The leased keys have not been counted.'
  if (!replacesLeases)
    return [
      ...consequence(
        'effect',
        'revived-leases',
        `${revivedLeases} ${counted}`,
        'Released locks and leases can return.',
      ),
      // A run that began before leases could be replaced must not be asked again.
      ...consequence(
        'warning',
        'patroni-unprotected',
        choice.keepLeases &&
          patroni &&
          `The keys of Patroni (${patroni}) return unchanged, so a former primary can promote itself and destroy newer rows. Stop Patroni first, or run again without keepLeases.`,
        'Patroni can promote a stale server.',
      ),
    ]
  const absent = consequence(
    'warning',
    'patroni-absent',
    plan.hasPatroni &&
      census !== undefined &&
      patroni === '' &&
      'The inventory declares Patroni, but its keys were not found in this data, so the run cannot put it on hold. Stop Patroni on every server except the last primary before you approve.',
    "Patroni's keys are missing; stop its replicas.",
  )
  if (isRead && census?.keys === 0 && patroni === '')
    return [...absent, ...consequence('note', 'no-leases', 'The data has no leased keys.')]
  return [
    ...absent,
    ...consequence(
      'effect',
      'patroni-held',
      patroni && `Patroni (${patroni}): ${onHold}`,
      'Patroni waits for a safe primary.',
    ),
    ...consequence(
      'effect',
      'leases-end',
      `${counted} Restored leases cannot be renewed. Their keys are deleted once their TTL has passed since the cluster was found to be down, and clients must then acquire their locks again.`,
      isRead
        ? `${countOf(replaced.census.keys, 'leased key')} will expire.`
        : 'Restored locks and leases will expire.',
    ),
    ...consequence(
      'note',
      'patroni-possible',
      !isRead && patroni === '' && `If the data has a Patroni cluster, ${onHold}`,
    ),
  ]
}

function keysText({ keys, prefixes }: LeaseCensus): string {
  const others = keys - prefixes.reduce((sum, one) => sum + one.keys, 0)
  const each = [
    ...prefixes.map((one) => `${one.keys} under ${one.prefix}`),
    ...(others > 0 ? [`${others} elsewhere`] : []),
  ]
  return `${countOf(keys, 'leased key')}${keys > 0 ? `: ${each.join(', ')}` : ''}`
}
