import { bytesText } from '../../../../dsl/util/duration.ts'
import { own } from '../../../../dsl/util/json.ts'
import { consequence, type FoundConsequence } from '../../../common/consequence-schema.ts'
import { quotaOf } from '../../config/files/model-settings.ts'
import { isNearQuota } from '../../quorum/status/fragmentation.ts'
import type { Changes } from '../../config/formats/changes.ts'
import type { SettingValues } from '../../config/formats/settings-text.ts'

/** Describes new settings for an approver, and warns about those that would hurt this cluster. */

interface Reconfiguration {
  readonly changes: Changes
  /** The settings on each member's host. Undefined if they could not be read. */
  readonly current: ReadonlyMap<string, SettingValues | undefined>
  /** The size of the largest database; 0 if unknown. */
  readonly databaseBytes: number
}

/** A member's settings before and after the change. */
interface Transition {
  readonly before: SettingValues
  readonly after: SettingValues
}

export const quotaBelowSize = 'quota-below-size'

export function consequencesOfSettings({
  changes,
  current,
  databaseBytes,
}: Reconfiguration): FoundConsequence[] {
  const set = Object.entries(changes)
  const transitions = [...current.values()].map((before = new Map()): Transition => ({
    before,
    after: new Map([...before, ...set]),
  }))
  const warnings = transitions
    .toSorted(byRequestLimit)
    .flatMap((one) => [
      ...('quota-backend-bytes' in changes ? quotaWarnings(one, databaseBytes) : []),
      ...requestWarnings(one),
      ...('election-timeout' in changes || 'heartbeat-interval' in changes ? electionWarnings(one) : []),
      ...compactionWarnings(one),
      ...flushWarnings(one),
      ...authenticationWarnings(one, 'client'),
      ...authenticationWarnings(one, 'peer'),
    ])
  return [
    ...set.flatMap(([flag, value]) => changeOf(flag, value, current)),
    ...warnings.filter(({ code }, at) => warnings.findIndex((other) => other.code === code) === at),
  ]
}

function changeOf(flag: string, value: string, current: Reconfiguration['current']): FoundConsequence[] {
  const hostsWith = new Map<string, readonly string[]>()
  for (const [host, settings] of current) {
    const former = settings ? settingText(flag, settings.get(flag)) : 'unknown'
    hostsWith.set(former, [...(hostsWith.get(former) ?? []), host])
  }
  const line = (former: readonly string[]) => `${flag} ${former.join(' or ')} -> ${settingText(flag, value)}.`
  const brief = line([...hostsWith.keys()])
  const text = line([...hostsWith].map(([former, hosts]) => `${former} on ${hosts.join(', ')}`))
  return consequence('change', flag.slice(0, 100), hostsWith.size > 1 ? text : brief, brief)
}

/** Puts the highest limit first, because only the first warning with each code is kept. */
const byRequestLimit = (a: Transition, b: Transition): number =>
  numberOf(b.before, 'max-request-bytes') - numberOf(a.before, 'max-request-bytes')

/** Source: https://etcd.io/docs/v3.6/op-guide/configuration/. */
const defaults = {
  'quota-backend-bytes': 2 * 2 ** 30,
  'max-request-bytes': 1.5 * 2 ** 20,
  'heartbeat-interval': 100,
  'election-timeout': 1000,
} as const

const numberOf = (settings: SettingValues, flag: keyof typeof defaults): number =>
  Number(settings.get(flag) || defaults[flag])

function settingText(flag: string, value = ''): string {
  const standard = own<number>(defaults, flag)
  if (standard === undefined) return value === '' ? 'not set' : value
  const isQuota = flag === 'quota-backend-bytes'
  const amount = isQuota ? quotaOf(new Map([[flag, value]])) : Number(value || standard)
  if (Number.isNaN(amount)) return value
  const text =
    amount === Infinity ? 'unlimited' : flag.endsWith('-bytes') ? bytesText(amount) : `${amount} ms`
  return value === '' ? `${text} (default)` : text
}

function quotaWarnings({ before, after }: Transition, sizeBytes: number): FoundConsequence[] {
  const quotaBytes = quotaOf(after)
  const outcome = 'etcd rejects all writes once a database reaches its quota.'
  if (sizeBytes === 0) {
    const brief = "the quota is lowered, and the database's size is unknown."
    return consequence(
      'warning',
      'quota-unchecked',
      quotaBytes < quotaOf(before) && `${brief} ${outcome}`,
      brief,
    )
  }
  const has = `the database already has ${bytesText(sizeBytes)}`
  if (sizeBytes >= quotaBytes) {
    const text = `${has}, which exceeds the new quota of ${bytesText(quotaBytes)}. ${outcome}`
    return consequence('warning', quotaBelowSize, text, `${has}, so writes will stop.`)
  }
  const text = `${has}, close to the new quota of ${bytesText(quotaBytes)}. ${outcome}`
  return consequence(
    'warning',
    'quota-near-size',
    isNearQuota({ sizeBytes, quotaBytes }) && text,
    `${has}, close to the quota.`,
  )
}

function requestWarnings({ before, after }: Transition): FoundConsequence[] {
  const [former, limit] = [numberOf(before, 'max-request-bytes'), numberOf(after, 'max-request-bytes')]
  const brief = `requests over ${bytesText(limit)} will fail.`
  const text = `${brief} Clients can send up to ${bytesText(former)} now, and could no longer update larger values.`
  return consequence('warning', 'request-limit-lowered', limit < former && text, brief)
}

/**
 * The heartbeat interval should be about one round trip, and the election timeout at least ten.
 * Source: https://etcd.io/docs/v3.6/tuning/#time-parameters.
 */
function electionWarnings({ after }: Transition): FoundConsequence[] {
  const [heartbeat, election] = [numberOf(after, 'heartbeat-interval'), numberOf(after, 'election-timeout')]
  const text = `the election timeout of ${election} ms is less than 10 heartbeats of ${heartbeat} ms. A short delay will cause an election, during which no write succeeds.`
  const brief = 'the election timeout is too short for the heartbeat.'
  return consequence('warning', 'election-timeout-short', election < 10 * heartbeat && text, brief)
}

/** A retention of 0, with or without a unit, disables compaction. */
const compacts = (settings: SettingValues): boolean =>
  /[1-9]/.test(settings.get('auto-compaction-retention') ?? '')

function compactionWarnings({ before, after }: Transition): FoundConsequence[] {
  if (!compacts(before) && compacts(after)) {
    const deleted = 'old revisions will be deleted.'
    const why = `${deleted} Automatic compaction is off now, and a rollback cannot bring them back.`
    return consequence('warning', 'compaction-on', why, deleted)
  }
  const brief = 'automatic compaction will be off.'
  const text = `${brief} Unless a client compacts, as kube-apiserver does, the database will grow until it reaches its quota.`
  return consequence('warning', 'compaction-off', compacts(before) && !compacts(after) && text, brief)
}

/** The values that Go's `strconv.ParseBool` reads as true. */
const isSet = (settings: SettingValues, flag: string): boolean =>
  /^(1|t|true)$/i.test(settings.get(flag) ?? '')

function flushWarnings({ before, after }: Transition): FoundConsequence[] {
  const isNew = isSet(after, 'unsafe-no-fsync') && !isSet(before, 'unsafe-no-fsync')
  return consequence('warning', 'fsync-off', isNew && 'a power failure could lose acknowledged writes.')
}

/**
 * etcd requires a certificate if either the flag or a trusted CA is set, but takes a client's name from it only with
 * the flag. Source: etcd, `ServerConfig` in client/pkg/transport/listener.go and `AuthInfoFromCtx` in v3_server.go.
 */
function authenticationWarnings({ before, after }: Transition, side: 'client' | 'peer'): FoundConsequence[] {
  const prefix = side === 'peer' ? 'peer-' : ''
  const isOn = (settings: SettingValues) => isSet(settings, `${prefix}client-cert-auth`)
  const isRequired = (settings: SettingValues) =>
    isOn(settings) || Boolean(settings.get(`${prefix}trusted-ca-file`))
  const brief = `${side} certificate authentication will be off.`
  const text = isRequired(after)
    ? side === 'client' &&
      isOn(before) &&
      !isOn(after) &&
      `${brief} etcd will still require a trusted certificate, but will no longer take the user from it.`
    : isRequired(before) &&
      `${brief} Anyone who can reach the ${side} port can connect without a certificate.`
  return consequence('warning', `${side}-authentication-off`, text, brief)
}
