import { homedir } from 'node:os'
import { dirname, relative, resolve } from 'node:path'
import type { GivenSsh } from '../../activities/etcd/diagnosis/discover/ssh-target.ts'
import { withPath } from '../../dsl/inventory/backup-settings.ts'
import { absolutePath } from '../../dsl/inventory/inventory-file.ts'
import { secretReference } from '../../dsl/inventory/inventory-schema.ts'
import { type Values, defined, mapIn } from '../../dsl/util/json.ts'
import { type Flags, UsageError } from '../command.ts'

/** Returns the SSH settings for new hosts, from the command line or else from the inventory's defaults. */
export function sshGiven(flags: Flags, file: string, content: Values | undefined) {
  const defaults = mapIn(mapIn(content?.['defaults'])['ssh'])
  const directories = { baseDirectory: dirname(file), home: homedir() }
  const fileOf = (key: string, flag: string): string | undefined => {
    const [given, written] = [flags.text(flag), defaults[key]]
    if (given !== undefined) return resolve(given)
    return typeof written === 'string' ? absolutePath(written, directories) : undefined
  }
  const identity = fileOf('identity', 'identity')
  const knownHosts = fileOf('knownHosts', 'known-hosts')
  const config = fileOf('config', 'ssh-config')
  const secretOf = (key: string, flag: string): string | undefined => {
    const [given, written] = [flags.text(flag), defaults[key]]
    if (given === undefined)
      return typeof written === 'string'
        ? withPath(written, (path) => absolutePath(path, directories))
        : undefined
    if (secretReference.test(given)) return withPath(given, (path) => resolve(path))
    throw new UsageError(`--${flag} takes a reference (env:NAME or file:PATH), not the secret itself.`)
  }
  const passphrase = secretOf('passphrase', 'passphrase')
  const sudoPassword = secretOf('sudoPassword', 'sudo-password')
  const { user, port, via, transport, like } = defaults
  return {
    ssh: {
      ...(typeof user === 'string' && { user }),
      ...(typeof port === 'number' && { port }),
      ...(typeof via === 'string' && { via }),
      ...(transport === 'openssh' && { transport }),
      ...(typeof like === 'string' && { like }),
      ...defined({ config, passphrase, sudoPassword, identity, knownHosts }),
    } satisfies GivenSsh,
    /**
     * Formats a path for the inventory. Reuses the inventory's spelling if the path is already there, and otherwise uses
     * the shortest form.
     */
    shown: (path: string): string => {
      const written = [defaults['identity'], defaults['knownHosts'], defaults['config']].find(
        (each) => typeof each === 'string' && absolutePath(each, directories) === path,
      )
      if (typeof written === 'string') return written
      const within = relative(dirname(file), path)
      return within.startsWith('..') ? path.replace(`${homedir()}/`, '~/') : within
    },
  }
}
