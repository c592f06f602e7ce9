import type { Advice, SurveyedHost, Surveyed } from './survey-view.ts'

/** Returns the hosts that can get a new member. */
export const sparesOf = (hosts: readonly SurveyedHost[]): readonly SurveyedHost[] =>
  hosts.filter(
    ({ member, leftOut, reachable, data, service }) =>
      member === '' && !leftOut && reachable && data === 'none' && service === 'stopped',
  )

/** Returns the input that confirms that an unreachable host stays dead. */
export function answeringFor(hosts: readonly SurveyedHost[], host: string): Readonly<Record<string, string>> {
  const isSilent = hosts.some((one) => one.host === host && !one.reachable)
  return isSilent ? { acknowledgeUnreachable: host } : {}
}

/**
 * Returns the advice to replace a member. `lead` is the text before "replace the member". Where no member can be added
 * yet, the advice is to remove this one first.
 */
export function replacement(seen: Surveyed, name: string, lead: string): Advice {
  const { hosts, etcd } = seen
  const own = hosts.find(({ member }) => member === name)
  const inputs = { member: name }
  const confirmed = answeringFor(hosts, own?.host ?? '')
  const to = destination(seen, own)
  const others = etcd.members.filter((each) => each.name !== name && each.id !== '' && !each.healthy)
  const obstacle = etcd.alarms.some((alarm) => alarm.startsWith('NOSPACE'))
    ? 'while the database is full'
    : others.length > 0
      ? `while ${others.map((each) => each.name).join(', ')} ${others.length > 1 ? 'are' : 'is'} not healthy`
      : 'without a spare that answers and is empty'
  if (to && others.length === 0 && !etcd.alarms.some((alarm) => alarm.startsWith('NOSPACE')))
    return {
      runbook: 'etcd-replace-member',
      inputs: {
        ...inputs,
        to: to.host,
        ...confirmed,
        ...(to === own && etcd.byName[name]?.healthy && { inPlace: 'true' }),
      },
      host: own?.host ?? '',
      text: `${lead} replace the member with etcd-replace-member.`,
    }
  return {
    runbook: 'etcd-remove-member',
    inputs: { ...inputs, ...confirmed },
    host: own?.host ?? '',
    text: `${lead} remove the member with etcd-remove-member, and add another later: none can be added ${obstacle}.`,
  }
}

/** Prefers a spare that is ready, because the member's own disk may be the cause. */
function destination(
  { hosts, etcd, ways }: Surveyed,
  own: SurveyedHost | undefined,
): SurveyedHost | undefined {
  const serving = new Set(etcd.members.filter(({ healthy }) => healthy).map(({ host }) => host))
  const connected = sparesOf(hosts).filter(
    ({ host }) => !ways.some(({ from, to, state }) => from === host && serving.has(to) && state === 'closed'),
  )
  const isSound =
    own?.reachable === true &&
    !own.obstacles.some(({ breaks, kind }) => breaks && kind !== 'stale-data' && kind !== 'log-deleted')
  return connected.find(({ version }) => version === etcd.version) ?? (isSound ? own : connected[0])
}
