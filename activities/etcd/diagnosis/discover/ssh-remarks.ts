import { listed } from '../../../../dsl/util/near.ts'
import { type SshConfig, settingsForOpenSsh, unusedSettings } from './ssh-config.ts'
import type { Remark } from './told.ts'

/** Details of how a login succeeded. */
export interface HowLoggedIn {
  readonly config?: SshConfig | undefined
  /** The reason why discovery chose `ssh`. */
  readonly needsOpenSsh?: string | undefined
  /** True if ssh2 could only log in with a key from the SSH agent. */
  readonly byAgent?: boolean
}

interface HostAndLogin {
  readonly name: string
  readonly isOpenSsh: boolean
  readonly how: HowLoggedIn
}

/**
 * Reports what a worker needs to log in and which SSH settings it ignores. Identical remarks are merged across hosts.
 */
export function sshRemarks(hosts: readonly HostAndLogin[]): readonly Remark[] {
  const shared = new Map<string, Remark>()
  for (const host of hosts)
    for (const { seen, hint } of remarksOn(host)) {
      const before = shared.get(seen)?.where
      shared.set(seen, { where: before === undefined ? host.name : `${before}, ${host.name}`, seen, hint })
    }
  return [...shared.values()]
}

function remarksOn({ isOpenSsh, how: { config, needsOpenSsh, byAgent } }: HostAndLogin) {
  const unused = config ? unusedSettings(config, isOpenSsh ? 'openssh' : 'ssh2') : []
  const lacks = !isOpenSsh && config !== undefined && settingsForOpenSsh(config).length > 0
  return [
    needsOpenSsh !== undefined && {
      seen: `${needsOpenSsh}, so the inventory uses transport: openssh`,
      hint: 'Workers need ssh with the same configuration and keys.',
    },
    byAgent === true && {
      seen: 'the login requires a key from your SSH agent',
      hint: 'Workers also need SSH_AUTH_SOCK, or their own key.',
    },
    unused.length > 0 && {
      seen: `Quorate ignores ${listed(unused)} in your SSH configuration`,
      hint: lacks
        ? 'To log in the way ssh does, set ssh.transport: openssh.'
        : 'This does not affect the login.',
    },
    config?.problem !== undefined && {
      seen: `ssh cannot read its configuration (${config.problem}), so it was not used`,
      hint: 'Fix the configuration and run discovery again.',
    },
  ].filter((remark) => remark !== false)
}
