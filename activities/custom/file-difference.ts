import { secrets } from '../common/redact/secrets.ts'
import { textDifference } from '../common/text-difference.ts'
import { type PresentFile } from './file-state.ts'
import { sha256Of } from '../common/sha256.ts'

export interface WantedFile {
  readonly content: string
  readonly mode?: string | undefined
  readonly owner?: string | undefined
}

const mostLines = 60
const longestLine = 200

/**
 * Returns the diff lines that a plan shows for a file. Returns no lines if the file is already in the desired state.
 */
export function fileDifference(file: PresentFile | undefined, wanted: WantedFile): readonly string[] {
  const all = [...rightsDifference(file, wanted), ...contentDifference(file, wanted.content)]
  const shown = all
    .slice(0, mostLines)
    .map((line) =>
      line.length > longestLine ? `${line.slice(0, longestLine).replace(/\p{Cs}$/u, '')}…` : line,
    )
  const more = all.length - mostLines
  return more > 0 ? [...shown, `… ${more} more ${more === 1 ? 'line' : 'lines'}`] : shown
}

function rightsDifference(file: PresentFile | undefined, { mode, owner }: WantedFile): readonly string[] {
  if (file === undefined)
    return [`create it with mode ${mode ?? '0644'}${owner === undefined ? '' : ` and owner ${owner}`}`]
  const [user, group] = owner?.split(':') ?? []
  const isOwned =
    (user === undefined || file.user.includes(user)) && (group === undefined || file.group.includes(group))
  const hasMode = mode === undefined || Number.parseInt(mode, 8) === file.mode
  return [
    ...(hasMode ? [] : [`mode ${file.mode.toString(8).padStart(4, '0')} changes to ${mode}`]),
    ...(isOwned ? [] : [`owner ${file.user[0]}:${file.group[0]} changes to ${owner}`]),
  ]
}

function contentDifference(file: PresentFile | undefined, content: string): readonly string[] {
  if (file?.sha256 === sha256Of(content)) return []
  const after = secrets.text(content)
  if (file === undefined) return added(after)
  if (file.text === undefined)
    return ['replace a file that is binary or too large to compare', ...added(after)]
  const lines = textDifference(secrets.text(file.text), after)
  if (lines.length === 0) return ['change a secret']
  if ((file.mode & readableByAll) !== 0) return lines.map(([mark, line]) => `${mark} ${line}`)
  const removed = lines.filter(([mark]) => mark === '-').length
  return [
    ...(removed === 0 ? [] : [`lines to remove: ${removed} (hidden because the file is not world-readable)`]),
    ...lines.filter(([mark]) => mark === '+').map(([, line]) => `+ ${line}`),
  ]
}

const readableByAll = 0o004

const added = (text: string): readonly string[] =>
  text === ''
    ? []
    : text
        .replace(/\n$/, '')
        .split('\n')
        .map((line) => `+ ${line}`)
