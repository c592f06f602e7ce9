import { resolve } from 'node:path'
import { withPath } from '../../dsl/inventory/backup-settings.ts'
import { secretReference } from '../../dsl/inventory/inventory-schema.ts'
import { type Flags, UsageError } from '../command.ts'

/** Returns the inventory's `auth` value from the command line. `shown` formats a path for the inventory. */
export function authGiven(flags: Flags, shown: (path: string) => string) {
  const [user, password] = [flags.text('etcd-user'), flags.text('etcd-password')]
  if (user === undefined && password === undefined) return undefined
  if (password === undefined) throw new UsageError('--etcd-user requires --etcd-password.')
  if (!secretReference.test(password))
    throw new UsageError('--etcd-password takes a reference (env:NAME or file:PATH), not the secret itself.')
  if (user !== undefined && !/^.{1,256}$/.test(user))
    throw new UsageError('--etcd-user takes a name of 1 to 256 characters.')
  return { user: user ?? 'root', password: withPath(password, (path) => shown(resolve(path))) }
}
