import { bareAddress, isAddress } from '../../dsl/util/address.ts'
import { defined, type Json } from '../../dsl/util/json.ts'
import type { AddNote } from './notes.ts'
import { type JumpHost, portIn, readSshArguments } from './ssh-arguments.ts'
import type { CarriedValue } from './values.ts'

/** Converts a host's `ansible_` variables to its address and SSH settings. */

export interface ImportedLogin extends JumpHost {
  readonly sudo?: true
  readonly config?: string
  readonly jumps: readonly JumpHost[]
  /** Set if it is unknown how to reach the host. */
  readonly isUnreachable?: true
}

/**
 * The last of a setting's names wins. Source: ansible-core 2.19, plugins/connection/ssh.py, plugins/become/sudo.py and
 * `_loop_entries` in config/manager.py.
 */
const names = {
  address: ['ansible_host', 'ansible_ssh_host'],
  port: ['ansible_port', 'ansible_ssh_port'],
  user: ['ansible_user', 'ansible_ssh_user'],
  identity: ['ansible_private_key_file', 'ansible_ssh_private_key_file'],
  connection: ['ansible_connection'],
  shell: ['ansible_shell_type'],
  become: ['ansible_become'],
  becomeMethod: ['ansible_become_method'],
  becomeUser: ['ansible_become_user', 'ansible_sudo_user'],
}
const argumentNames = ['ansible_ssh_args', 'ansible_ssh_common_args', 'ansible_ssh_extra_args']
const understood = new Set([...Object.values(names).flat(), ...argumentNames])

/** These configure Ansible's own machinery. */
const irrelevant = /^ansible_(?:python_interpreter|group_priority|(?:ssh_)?pipelining)$/

type Settings = ReadonlyMap<string, CarriedValue>

/** Returns undefined if the host has no valid address. */
export function importLogin(host: string, settings: Settings, note: AddNote): ImportedLogin | undefined {
  const read = settingReader(settings, note)
  const address = read(names.address, host, addressIn, () => undefined)
  if (address === undefined || !isAddress(address)) return undefined
  for (const [name, carried] of settings)
    if (!understood.has(name) && !irrelevant.test(name))
      note('code' in carried && carried.code === 'secret' ? 'password' : 'setting', name)
  let isUnreachable = false
  const blocks = (name: string): undefined => {
    isUnreachable = true
    note('no-login', name)
  }
  read(names.connection, 'ssh', matching(/^(?:ansible\.\w+\.)?(?:ssh|smart|paramiko(?:_ssh)?)$/), blocks)
  read(names.shell, 'sh', matching(/^(?!(?:\w+\.\w+\.)?(?:powershell|cmd)$)/), blocks)
  const port = read(names.port, undefined, portIn, blocks)
  const given = argumentNames.flatMap(
    (name) =>
      read(
        [name],
        undefined,
        (text) => (typeof text === 'string' ? readSshArguments(text) : undefined),
        blocks,
      ) ?? [],
  )
  for (const option of given.flatMap(({ others }) => others)) note('setting', `ssh option ${option}`)
  const wantsBecome = read(names.become, false, booleanIn)
  const becomes =
    wantsBecome &&
    read(names.becomeMethod, 'sudo', matching(/^(?:ansible\.\w+\.)?sudo$/)) &&
    read(names.becomeUser, 'root', matching(/^root$/))
  if (wantsBecome && !becomes) note('no-sudo', 'ansible_become')
  return {
    address: bareAddress(address),
    jumps: given.find(({ jumps }) => jumps.length > 0)?.jumps ?? [],
    ...defined({
      port,
      user: read(names.user, undefined, matching(/^\S+$/)),
      identity: read(names.identity, undefined, matching(/^.+$/)),
      config: given.findLast(({ config }) => config)?.config,
    }),
    ...(becomes ? { sudo: true } : {}),
    ...(isUnreachable ? { isUnreachable: true } : {}),
  }
}

/** Returns a function that reads a setting. It returns `absent` if none is set, and calls `unusable` if `parse` fails. */
const settingReader =
  (settings: Settings, note: AddNote) =>
  <Value>(
    aliases: readonly string[],
    absent: Value | undefined,
    parse: (value: Json) => Value | undefined,
    unusable = (name: string): undefined => {
      note('setting', name)
    },
  ): Value | undefined => {
    for (const name of aliases.toReversed()) {
      const carried = settings.get(name) ?? { value: null }
      if ('code' in carried) return unusable(name)
      if (carried.value !== null) return parse(carried.value) ?? unusable(name)
    }
    return absent
  }

const matching = (pattern: RegExp) => (value: Json) =>
  typeof value === 'string' && pattern.test(value) ? value : undefined

const addressIn = matching(/./)

/** Source: ansible-core 2.19, module_utils/parsing/convert_bool.py. */
function booleanIn(value: Json): boolean | undefined {
  const word = typeof value === 'object' ? '' : String(value).trim()
  if (/^(?:y|yes|on|1|true|t)$/i.test(word)) return true
  return /^(?:n|no|off|0|false|f)$/i.test(word) ? false : undefined
}
