import { z } from 'zod'
import { attempt } from '../../../common/failure.ts'
import { shellScript } from '../../../common/shell-script.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { askScript } from '../host/ask.ts'

export const authUsers = z.array(
  z.object({
    name: z.string().describe('The user'),
    checksum: z.int().describe("A checksum of the password's salted hash; 0 without a password"),
  }),
)

/** The authentication settings in a database. */
export const authState = z.object({
  isEnabled: z.boolean().describe('True if authentication is enabled'),
  revision: z.int().describe('The revision of the users and roles'),
  users: authUsers.optional().describe('The users, if they are known'),
})

export type AuthState = z.output<typeof authState>

/**
 * Orders the states of one history, latest first. Every change raises the revision, except `auth enable`. Source: etcd
 * 3.4 to 3.7, the callers of `commitRevision` in auth/store.go.
 */
export const byLatestAuth = (a: AuthState, b: AuthState): number =>
  b.revision - a.revision || Number(b.isEnabled) - Number(a.isEnabled)

/** Parses the line of `read_auth` in a script's output. */
export function authStateIn(output: string): AuthState | undefined {
  const [, enabled, revision, list] =
    /^auth ([01]) (\d{1,15})( users(?: [\da-f]+:\d+)*)?$/m.exec(output) ?? []
  if (revision === undefined) return undefined
  const users = [...(list ?? '').matchAll(/([\da-f]+):(\d+)/g)].map(([, name = '', checksum]) => ({
    name: Buffer.from(name, 'hex').toString(),
    checksum: Number(checksum),
  }))
  return { isEnabled: enabled === '1', revision: Number(revision), ...(list && { users }) }
}

/** Reads a snapshot or a member's database, which may be in use. Returns undefined if that fails. */
export async function readAuthState(host: RemoteHost, file: string): Promise<AuthState | undefined> {
  const read = await attempt(async () => (await askScript(host, script, [file], { timeoutMs: 5000 })).stdout)
  return 'value' in read ? authStateIn(read.value) : undefined
}

const script = `${shellScript('etcd/access/database/auth-function.sh')}\nread_auth "$1"`
