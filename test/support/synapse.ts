import { findSynapse } from '../../lab/programs/synapse-program.ts'
import { accountIn, askSynapse, type MatrixAccount, startSynapse } from '../../lab/synapse.ts'

export type TestSynapse = Awaited<ReturnType<typeof startTestSynapse>>

/** Starts the lab's Synapse in an empty directory, with additional functions for guests and rate limits. */
export async function startTestSynapse(directory: string) {
  const server = await startSynapse({ program: await findSynapse(), directory })
  const { address } = server
  let admin: Promise<MatrixAccount> | undefined
  return {
    ...server,
    /** Creates a guest account. The server chooses the name. */
    registerGuest: async () =>
      accountIn(await askSynapse(`${address}/_matrix/client/v3/register?kind=guest`, { body: {} })),
    /** Overrides an account's message rate limit through the admin API. 0 means no limit. */
    async limit(userId: string, messagesPerSecond: number, burst: number) {
      admin ??= server.register('rate-limit-admin', { admin: true })
      const path = `/_synapse/admin/v1/users/${encodeURIComponent(userId)}/override_ratelimit`
      const body = { messages_per_second: messagesPerSecond, burst_count: burst }
      await askSynapse(`${address}${path}`, { body, token: (await admin).token })
    },
  }
}
