import { z } from 'zod'
import { createCache } from '../core/cache.ts'
import { refusalReasons } from '../core/platform.ts'
import type { Api } from './api.ts'

/** The ids of the bot and its workspace. */
export type SlackIdentity = Awaited<ReturnType<typeof findSelf>>

const selfSchema = z.object({ team_id: z.string(), user_id: z.string(), bot_id: z.string() })

/** Looks up the bot's own identity. Throws the same errors as `Api`. */
export async function findSelf(api: Api) {
  const { team_id, user_id, bot_id } = selfSchema.parse(await api((client) => client.auth.test()))
  return { team: team_id, user: user_id, bot: bot_id }
}

/** Extracts the user id from an account id such as `T012/U345`. */
export const userOf = (account: string): string => account.slice(account.indexOf('/') + 1)

export interface SlackUser {
  /** `ChatEvent.by.id`: `T012/U345`. */
  readonly id: string
  readonly bot: boolean
  /** Why this user is rejected, as a clause. Undefined for full members of the bot's workspace. */
  readonly refused: string | undefined
}

const userSchema = z.object({
  user: z.object({
    team_id: z.string().optional(),
    deleted: z.boolean().optional(),
    is_bot: z.boolean().optional(),
    is_restricted: z.boolean().optional(),
    is_ultra_restricted: z.boolean().optional(),
    is_stranger: z.boolean().optional(),
    enterprise_user: z.object({ teams: z.array(z.string()).optional() }).optional(),
  }),
})

/**
 * Looks up users in Slack, because events do not distinguish guests from members. Caches results for a minute. Throws
 * the same errors as `Api`.
 */
export function createUserLookup(api: Api, self: SlackIdentity): (user: string) => Promise<SlackUser> {
  const cache = createCache<SlackUser>(60_000)
  return (user) =>
    cache(user, async () => {
      const { user: info } = userSchema.parse(await api((client) => client.users.info({ user })))
      // In an Enterprise organization, a user has one home workspace and can be a member of others.
      const isMember = info.team_id === self.team || info.enterprise_user?.teams?.includes(self.team) === true
      const team = isMember ? self.team : (info.team_id ?? 'elsewhere')
      return { id: `${team}/${user}`, bot: info.is_bot === true, refused: whyRefused(info, isMember) }
    })
}

type UserInfo = z.infer<typeof userSchema>['user']

function whyRefused(info: UserInfo, isMember: boolean): string | undefined {
  if (!isMember || info.is_stranger === true) return 'this account belongs to another workspace'
  if (info.is_restricted === true || info.is_ultra_restricted === true) return refusalReasons.guest
  return info.deleted === true ? 'this account is deactivated' : undefined
}
