import { listed } from '../../../dsl/util/near.ts'
import { type SshConfig, settingsForOpenSsh, unusedSettings } from './ssh-config.ts'
import type { Remark } from './told.ts'

/** How a login came about. */
export interface HowLoggedIn {
  readonly config?: SshConfig | undefined
  /** The reason why discovery chose `ssh`. */
  readonly needsOpenSsh?: string | undefined
  /** True if ssh2 logged in only with a key of the agent. */
  readonly byAgent?: boolean
}

interface HostAndLogin {
  readonly name: string
  readonly isOpenSsh: boolean
  readonly how: HowLoggedIn
}

/** Says what a worker needs for the logins, and which settings of SSH it does not follow. Hosts share equal remarks. */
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
      seen: `${needsOpenSsh}, so the inventory has transport: openssh`,
      hint: 'A worker needs ssh with the same configuration and keys.',
    },
    byAgent === true && {
      seen: 'the login needs a key of your SSH agent',
      hint: 'A worker needs SSH_AUTH_SOCK too, or a key of its own.',
    },
    unused.length > 0 && {
      seen: `Quorate does not follow ${listed(unused)} of your SSH configuration`,
      hint: lacks ? 'To log in as ssh does, set ssh.transport: openssh.' : 'The login works without.',
    },
    config?.problem !== undefined && {
      seen: `ssh cannot read its configuration (${config.problem}), so it was not used`,
      hint: 'Correct it, and discover again.',
    },
  ].filter((remark) => remark !== false)
}
