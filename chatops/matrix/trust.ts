/**
 * Returns the reason why an account is refused. Returns undefined if the account is on the bot's homeserver or a
 * trusted homeserver. The homeserver matters because it can impersonate any of its accounts.
 */
export function whyAccountRefused(
  userId: string,
  ownId: string,
  trusted: readonly string[],
): string | undefined {
  const server = serverOf(userId)
  const known = [serverOf(ownId), ...trusted].map((name) => name.toLowerCase())
  return known.includes(server.toLowerCase())
    ? undefined
    : `the homeserver ${server} is not listed in QUORATE_MATRIX_TRUST`
}

/** Includes the port, because a different port is a different server. */
const serverOf = (userId: string): string => userId.slice(userId.indexOf(':') + 1)
