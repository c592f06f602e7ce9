import { argvText } from '../../dsl/util/argv-text.ts'
import { isJsonMap, type Json } from '../../dsl/util/json.ts'
import type { Call, MemberState } from './model.ts'

/** Parts of a report as a line of text, for every format. */

/** Formats a value: text unchanged, everything else as JSON. */
export const compact = (value: Json | undefined): string =>
  value === undefined ? '' : typeof value === 'string' ? value : JSON.stringify(value)

/** The entries of a map. Other values have none. */
export const entriesOf = (value: Json | undefined): readonly (readonly [string, Json])[] =>
  isJsonMap(value) ? Object.entries(value) : []

/** The command as a shell takes it, or the etcd call with its request. */
export const commandText = ({ argv = [], call, request }: Pick<Call, 'argv' | 'call' | 'request'>): string =>
  call === undefined
    ? argv
        .map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`))
        .join(' ')
    : `${call} ${request === undefined ? '' : compact(request)}`.trim()

/** The same in one line, with the length of a script instead of the script. */
export const commandLine = (call: Call): string =>
  call.argv === undefined ? commandText(call) : argvText(call.argv)

/** Describes the state of a member. */
export const memberText = (member: MemberState | undefined): string =>
  member === undefined
    ? 'not a member'
    : [
        member.host === '' ? 'host not in the inventory' : `on ${member.host}`,
        member.version,
        member.leads ? 'leads' : member.learner ? 'learner' : 'votes',
        member.healthy ? 'healthy' : `${illness(member)}: ${member.why}`,
      ]
        .filter((part) => part !== '')
        .join(', ')

const illness = ({ serves, unknown }: MemberState): string =>
  unknown ? 'state not known' : serves ? 'not healthy' : 'does not serve'
