import { listed } from '../../dsl/util/near.ts'
import { shortened } from '../../dsl/util/text.ts'
import { plainLine } from '../view/terminal.ts'

/** What an import could not carry over, and what to do about it. Notes hold names, and never values. */

const explanations = {
  'no-address':
    'Hosts that were left out, also from their groups, because they have no valid address. Add them by hand',
  'no-login':
    'These settings decide how a host is reached, and have no equivalent. The hosts have "transport: none", so steps on them are refused. Set up their login in ~/.ssh/config or under "ssh"',
  password:
    'Logins need a key. For sudo or a key, set ssh.sudoPassword or ssh.passphrase to env:NAME or file:PATH',
  'no-sudo':
    'These hosts lost their privilege escalation, because only sudo to root is supported. Steps run as the login user. Set "ssh: { sudo: true }" to run them as root',
  setting: 'Ansible settings that were left out. Put SSH options in ~/.ssh/config',
  secret: 'Variables that are vaulted or look secret were left out. Add them as env:NAME or file:PATH',
  template: 'Variables that need Jinja were left out. Compute them in the runbook',
  'too-large': 'Variables that exceed the limits on size, nesting or the digits of a number were left out',
  decimal:
    'Numbers such as 1.0 became text, so that templates still write the ".0". Use double() to calculate with them',
  'variable-name': 'Variables were left out, because a name can contain only letters, digits and "_"',
  renamed: 'Names that were changed, because they are invalid or in use',
  'jump-host': 'Jump hosts that were added. The pattern * selects them too',
  'empty-group': 'Groups without hosts were left out',
  'large-group': 'Groups that do not fit in a file became labels. Select their hosts with NAME=true',
}

export type NoteCode = keyof typeof explanations

export interface ImportNote {
  readonly code: NoteCode
  /** The Ansible name of a variable, an SSH option, a host or a group. */
  readonly name: string
  readonly newName?: string
  /** The affected hosts, by their Ansible names. */
  readonly hosts: readonly string[]
}

export type AddNote = (code: NoteCode, name: string) => void

export class ImportNotes {
  readonly #notes = new Map<string, ImportNote & { readonly hosts: string[] }>()

  add(code: NoteCode, name: string, { host, newName }: { host?: string; newName?: string } = {}): void {
    const key = JSON.stringify([code, name, newName])
    const note = this.#notes.get(key) ?? { code, name, ...(newName !== undefined && { newName }), hosts: [] }
    if (host !== undefined && note.hosts.at(-1) !== host) note.hosts.push(host)
    this.#notes.set(key, note)
  }

  all(): readonly ImportNote[] {
    return [...this.#notes.values()]
  }
}

const mostShown = 20

export const noteLines = (notes: readonly ImportNote[]): readonly string[] =>
  Object.entries(explanations).flatMap(([code, explanation]) => {
    const some = notes.filter((note) => note.code === code)
    if (some.length === 0) return []
    const more = some.length > mostShown ? [`  and ${some.length - mostShown} more; --json lists all`] : []
    return ['', `${explanation}:`, ...some.slice(0, mostShown).map(noteLine), ...more]
  })

function noteLine({ name, newName, hosts }: ImportNote): string {
  const parts = [name, newName && `is now ${newName}`, hosts.length > 0 && `(${listed(hosts, 3)})`]
  return `  ${shortened(plainLine(parts.filter(Boolean).join(' ')), 300)}`
}
