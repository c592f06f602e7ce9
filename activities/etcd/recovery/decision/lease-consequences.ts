import { listed } from '../../../../dsl/util/near.ts'
import { countOf } from '../../../../dsl/util/text.ts'
import { revivedLeases } from '../../../../views/recovery.ts'
import { consequence, type FoundConsequence } from '../../../common/consequence-schema.ts'
import type { LeaseCensus } from '../../applications/leases/census.ts'
import { patroniName } from '../../applications/patroni/state.ts'
import { noneReplaced } from '../restore/replace-leases.ts'
import type { Restoring } from './decision.ts'
import { mayLoseWrites } from './restore-inputs.ts'
import type { Revised } from './revise.ts'

const onHold =
  'its leader lock is taken over, and its configuration, system identifier, member and sync keys are deleted. A primary that is still running keeps its role if its REST API answers. Otherwise the server that has all rows gets the lock, or nobody if that cannot be determined. That server writes its own configuration back, so the site keeps its current role and its permanent slots.'

/** Lists a restore's effects on locks. Until the data has been read, the figures are those of the latest backup. */
export function consequencesForLeases(decision: Restoring<Revised>): FoundConsequence[] {
  const { source, survey, request, progress } = decision
  const { plan, replaced = noneReplaced } = progress
  const isRead = progress.replaced !== undefined
  const replacesLeases = mayLoseWrites(decision) && !request.keepLeases
  const census = isRead
    ? replaced.census
    : source.kind === 'backup' && source.takenAt
      ? source.leased
      : survey.leased
  const known = replacesLeases && !isRead ? plan.patroni.filter(({ prefix }) => prefix).map(patroniName) : []
  const patroni = listed([...new Set([...(census?.patroni ?? []), ...known])], 5)
  if (!mayLoseWrites(decision))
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
      ...consequence(
        'warning',
        'patroni-unprotected',
        patroni &&
          `The keys of Patroni (${patroni}) return unchanged, so a former primary can promote itself and destroy newer rows, and the site gets its former role and slots. Run again without keepLeases.`,
        'Patroni can promote a stale server.',
      ),
    ]
  // Until the data has been read, a server whose configuration is unknown may belong to a cluster in it.
  const unknown = census && patroni === '' ? plan.patroni.map(({ host }) => host) : []
  const unplaced = listed(isRead ? replaced.unplaced : unknown, 10)
  const absent = consequence(
    'warning',
    'patroni-absent',
    unplaced &&
      `Patroni on ${unplaced} cannot be put on hold: it is not in this data, and its configuration is unreadable, names no scope or uses the v2 API. Stop Patroni on every server of that cluster except the last primary before you approve. See "A restore keeps Patroni's current configuration" in CHANGELOG.md.`,
    "Patroni's keys are unknown; stop its replicas.",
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
      census?.keys && isOfKubernetes(census) ? 'note' : 'effect',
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

/** Kubernetes leases its Events and the addresses of its API servers. Nobody misses those. */
const isOfKubernetes = ({ keys, prefixes }: LeaseCensus): boolean =>
  prefixes.reduce(
    (sum, one) =>
      sum + (/^"?\/registry\/(events|masterleases|peerserverleases)\//.test(one.prefix) ? one.keys : 0),
    0,
  ) === keys

function keysText({ keys, prefixes }: LeaseCensus): string {
  const others = keys - prefixes.reduce((sum, one) => sum + one.keys, 0)
  const each = [
    ...prefixes.map((one) => `${one.keys} under ${one.prefix}`),
    ...(others > 0 ? [`${others} elsewhere`] : []),
  ]
  return `${countOf(keys, 'leased key')}${keys > 0 ? `: ${each.join(', ')}` : ''}`
}
