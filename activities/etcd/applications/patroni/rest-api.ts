import { z } from 'zod'
import { recordOf } from '../../../../dsl/util/json.ts'
import { tryParseJson } from '../../../common/as-json.ts'
import type { ServerUrls } from './note.ts'
import { serverOf } from './state.ts'

/**
 * Asks Patroni's servers directly, which works while they cannot use etcd. A Patroni that has started since then does
 * not listen yet. Source: Patroni 4.1.4, `get_postgresql_status` in patroni/api.py and `Patroni.__init__` in
 * patroni/__main__.py.
 */

const flag = z.boolean().catch(false)

const status = z.looseObject({
  /** Patroni 3.0.2 reports no name. */
  patroni: z.object({ version: z.string(), scope: z.coerce.string(), name: z.coerce.string().optional() }),
  xlog: z
    .object({
      location: z.number().nullish(),
      received_location: z.number().nullish(),
      replayed_timestamp: z.string().nullish(),
    })
    .catch({}),
  replication: z.array(z.object({ application_name: z.string() })).catch([]),
  cluster_unlocked: flag,
  failsafe_mode_is_active: flag,
})

export type PatroniAnswer = NonNullable<ReturnType<typeof answerIn>>

/** Returns undefined if the text is not the status of that server. Its address may have gone to another. */
export function answerIn(text: string, prefix: string, { name, apiUrl, databaseUrl }: ServerUrls) {
  const told = status.safeParse(tryParseJson(text)).data
  if (!told || !prefix.includes(`/${told.patroni.scope}/`.replace(/\/+/g, '/'))) return undefined
  const { patroni, xlog, replication } = told
  if ((patroni.name ?? name) !== name || replication.some((one) => one.application_name === name))
    return undefined
  /** The same fields as in the server's `members` key. */
  const member = {
    ...{ conn_url: databaseUrl, api_url: apiUrl, version: patroni.version },
    ...Object.fromEntries(['state', 'role', 'timeline', 'pause', 'tags'].map((key) => [key, told[key]])),
    xlog_location: xlog.location ?? xlog.received_location,
  }
  return {
    ...serverOf(name, recordOf(member)),
    member,
    hasReplicated: Boolean(xlog.replayed_timestamp),
    /** False if it has not noticed the outage yet, or uses another etcd. */
    isCutOff: told.cluster_unlocked,
    isFailsafe: told.failsafe_mode_is_active,
  }
}

/** Returns the answers of the servers that could be reached. `get` sends an HTTP request. */
export async function askServers(
  get: (url: string) => Promise<string>,
  { prefix, urls }: { readonly prefix: string; readonly urls: readonly ServerUrls[] },
): Promise<PatroniAnswer[]> {
  const asked = urls
    .filter(({ apiUrl }) => /^https?:/.test(apiUrl) && URL.canParse(apiUrl))
    .map(async (server) =>
      answerIn(await get(new URL('/patroni', server.apiUrl).href).catch(() => ''), prefix, server),
    )
  return (await Promise.all(asked)).filter((answer) => answer !== undefined)
}
