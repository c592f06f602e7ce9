import { argvText } from '../../dsl/util/argv-text.ts'
import { isJsonMap, type Json } from '../../dsl/util/json.ts'
import type { Call } from './model.ts'
import type { MemberState } from '../record/reader.ts'

/** Formats parts of a report as single lines of text, for use in every output format. */

/** Formats a value: strings as they are, everything else as JSON. */
export const compact = (value: Json | undefined): string =>
  value === undefined ? '' : typeof value === 'string' ? value : JSON.stringify(value)

/** Returns the entries of a map, or none for any other value. */
export const jsonEntries = (value: Json | undefined): readonly (readonly [string, Json])[] =>
  isJsonMap(value) ? Object.entries(value) : []

/** Formats a command with shell quoting, or an etcd call with its request. */
export const recordedCallText = ({
  argv = [],
  call,
  request,
}: Pick<Call, 'argv' | 'call' | 'request'>): string =>
  call === undefined
    ? argv
        .map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`))
        .join(' ')
    : `${call} ${request === undefined ? '' : compact(request)}`.trim()

/** Formats a call on one line, showing the length of a script instead of its content. */
export const commandLine = (call: Call): string =>
  call.argv === undefined ? recordedCallText(call) : argvText(call.argv)

/** Describes the state of a member. */
export const memberText = (member: MemberState | undefined): string =>
  member === undefined
    ? 'not a member'
    : [
        member.host === '' ? 'host not in the inventory' : `on ${member.host}`,
        member.version,
        member.leads ? 'leader' : member.learner ? 'learner' : 'voter',
        member.healthy ? 'healthy' : `${illness(member)}: ${member.why}`,
      ]
        .filter((part) => part !== '')
        .join(', ')

const illness = ({ serves, unknown }: MemberState): string =>
  unknown ? 'state unknown' : serves ? 'unhealthy' : 'not serving'
