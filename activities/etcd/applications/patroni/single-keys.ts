import { isUtf8 } from 'node:buffer'
import { recordOf } from '../../../../dsl/util/json.ts'
import { tryParseJson } from '../../../common/as-json.ts'
import type { Keyspace } from '../../access/client/keyspace.ts'
import { notePrefix } from './note.ts'
import { endangeredSlots, isStandby } from './site.ts'
import { isSystemId, readPatroni } from './state.ts'

const names = [
  'config',
  'initialize',
  'leader',
  'optime/leader',
  'failover',
  'sync',
  'failsafe',
  'status',
  'history',
]

/** Patroni's keys that can lack a lease. Source: Patroni 4.1.4, `AbstractDCS` in patroni/dcs/__init__.py. */
const patroniKey = new RegExp(`^(/.{1,300}?/)(${names.join('|')})$`)

/**
 * Returns whether an old value must not be written to a serving cluster, because Patroni would act on it. Patroni
 * writes its keys again by itself. The exception is a configuration that keeps the site's role and slots.
 * `former` returns the old value of a key, if it is among those that are restored.
 */
export async function isUnsafeForPatroni(
  live: Keyspace,
  key: Buffer,
  former: (key: Buffer) => Promise<Buffer | undefined>,
): Promise<boolean> {
  if (key[0] !== 0x2f) return key.toString('latin1').startsWith(`${notePrefix}/`)
  const [, prefix, name] = (isUtf8(key) && patroniKey.exec(key.toString())) || []
  if (prefix === undefined) return false
  const textOf = async (one: string) => (await former(Buffer.from(prefix + one)))?.toString() ?? ''
  const config = recordOf(tryParseJson(await textOf('config')))
  const cluster = await readPatroni(live, prefix, 0)
  if (!cluster) return isSystemId(await textOf('initialize')) || 'loop_wait' in config || isStandby(config)
  if (name !== 'config' || !cluster.config) return true
  const current = recordOf(tryParseJson(cluster.config.value.toString()))
  const sourceOf = (one: typeof config) => JSON.stringify(isStandby(one) && one['standby_cluster'])
  return sourceOf(current) !== sourceOf(config) || endangeredSlots(current, config).length > 0
}
