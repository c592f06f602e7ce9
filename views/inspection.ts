import { isRecord, recordOf } from '../dsl/util/json.ts'
import { countOf, filled } from '../dsl/util/text.ts'
import { findingNames, type Overview, overviewIn, splitSentence } from './overview.ts'
import { code, item, type Line, linesOf, lineText, rowsOf, type Span, text, toned } from './run/lines.ts'

type Outputs = Readonly<Record<string, unknown>>

/** The rows that are left of a screen beside the run's header and step. Urgent findings can exceed them. */
export const inspectionRows = { healthy: 7, most: 27 }

/** A terminal of 100 columns, less the indentation of an item. */
const columns = 96

export const screenRows = (lines: readonly Line[]): number =>
  lines.reduce((sum, line) => sum + rowsOf(lineText(line), columns), 0)

/** How much is shown of a group of lines: all, the first sentence of each, or their number. */
type Extent = 'whole' | 'start' | 'count'

interface Extents {
  readonly urgent: Exclude<Extent, 'count'>
  readonly upkeep: Extent
  readonly unknown: Extent
}

const attempts: Readonly<Record<'healthy' | 'unhealthy', readonly (readonly [Extents, rows: number])[]>> = {
  healthy: [
    [{ urgent: 'whole', upkeep: 'whole', unknown: 'whole' }, inspectionRows.healthy],
    [{ urgent: 'whole', upkeep: 'start', unknown: 'whole' }, inspectionRows.most],
    [{ urgent: 'whole', upkeep: 'start', unknown: 'start' }, inspectionRows.most],
  ],
  unhealthy: [
    [{ urgent: 'whole', upkeep: 'count', unknown: 'whole' }, inspectionRows.most],
    [{ urgent: 'whole', upkeep: 'count', unknown: 'start' }, inspectionRows.most],
    [{ urgent: 'start', upkeep: 'count', unknown: 'start' }, inspectionRows.most],
  ],
}

/**
 * Returns the short form of a diagnosis, or undefined for other outputs. It opens with what is wrong, where the data is
 * and what to run.
 */
export function inspectionLines(outputs: Outputs): readonly Line[] | undefined {
  if (!Array.isArray(outputs['advice']) || !isRecord(outputs['next'])) return undefined
  const seen = inspectionIn(outputs)
  const opening = openingLines(seen)
  const linesAt = (extents: Extents) => [...opening, ...laterLines(seen, extents)]
  const [fitting] =
    attempts[seen.isUrgent ? 'unhealthy' : 'healthy'].find(
      ([extents, rows]) => screenRows(linesAt(extents)) <= rows,
    ) ?? []
  return linesAt(fitting ?? { urgent: 'start', upkeep: 'count', unknown: 'count' })
}

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '')
const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])
const textsOf = (value: unknown): readonly string[] => [...new Set(filled(listOf(value).map(textOf)))]

type Inspection = ReturnType<typeof inspectionIn>

function inspectionIn(outputs: Outputs) {
  const next = recordOf(outputs['next'])
  const isUrgent = next['kind'] !== 'none'
  const findings = listOf(outputs['findings'])
    .map(recordOf)
    .map((one) => ({
      code: textOf(one['code']),
      host: textOf(one['host']),
      member: textOf(one['member']),
      isUrgent: one['severity'] === 'urgent',
      message: textOf(one['message']),
      // The refusal of a later finding's remedy repeats the first finding.
      remedy:
        isUrgent &&
        listOf(one['evidence']).some((each) => recordOf(each)['fact'] === 'refusal') &&
        !recordOf(one['remedy'])['command']
          ? 'Inspect again once the first fault is fixed.'
          : textOf(recordOf(one['remedy'])['text']),
      command: textOf(recordOf(one['remedy'])['command']),
    }))
  const overview = overviewIn(outputs) ?? plainOverview(outputs, isUrgent, findings.length > 0)
  const rest = findings.filter((_, at) => !(isUrgent && at === 0) && !overview.folded.includes(at))
  return {
    ...overview,
    isUrgent,
    warnings: isUrgent ? [] : textsOf(outputs['warnings']),
    command: textOf(next['command']),
    // A command that starts no runbook decides on a run that is waiting.
    isManual: next['kind'] === 'person' && (next['command'] === '' || next['runbook'] !== ''),
    others: rest.filter(({ message }, at) => rest.findIndex((one) => one.message === message) === at),
  }
}

/** Builds the overview for a custom kind, whose data Quorate cannot locate, or for a stored inspection without one. */
function plainOverview(outputs: Outputs, isUrgent: boolean, hasFindings: boolean): Overview {
  const [problem, more] = splitSentence(textOf(recordOf(outputs['next'])['text']))
  const [leader, recoverable] = [textOf(outputs['leader']), textOf(outputs['recoverable'])]
  const unknown = textsOf(outputs['unknown'])
  const calm = unknown.length > 0 ? 'Some checks could not be completed.' : 'No urgent problem was found.'
  return {
    problem: isUrgent || (!hasFindings && unknown.length === 0) ? problem : calm,
    data: filled([textOf(outputs['summary']), leader && `The leader is ${leader}.`]).join(' '),
    action: '',
    follows: '',
    unknown,
    more: isUrgent ? more : '',
    backups: recoverable && `Recoverable from backups: ${recoverable}`,
    folded: [],
  }
}

function openingLines(seen: Inspection): readonly Line[] {
  const { problem, data, more, backups, command, isUrgent, isManual, unknown, follows } = seen
  return linesOf(
    toned(isUrgent ? 'bad' : unknown.length > 0 ? 'warn' : 'good', problem),
    text(data),
    actionLine(seen),
    isUrgent && more !== '' && [text(), text(...spansOf(more))],
    isManual && command !== '' && text('Command: ', code(command)),
    follows !== '' && toned('muted', `Follows from this: ${follows}.`),
    backups !== '' && text(...spansOf(backups)),
  )
}

function actionLine({ command, action, others, isUrgent, isManual }: Inspection): Line {
  if (isManual) return text(action || 'Run nothing yet. This needs a repair or a decision first.')
  if (command === '')
    return text(...spansOf(action || (others.length > 0 ? 'Nothing is urgent.' : 'Nothing to run.')))
  return text(isUrgent ? 'Run: ' : 'When convenient, run: ', code(command))
}

/** Turns the commands that a message quotes into code. Other backticks may be part of a key or a log line. */
const spansOf = (written: string): readonly Span[] =>
  written.split(/`((?:quorate|etcdctl) [^`]*)`/).map((part, at) => (at % 2 === 0 ? part : code(part)))

function cut(whole: string, extent: Extent): string {
  const [start, rest] = splitSentence(whole)
  return extent === 'whole' || rest === '' ? whole : `${start} …`
}

function laterLines(seen: Inspection, extents: Extents): readonly Line[] {
  const { others, unknown, warnings, isUrgent } = seen
  const extentOf = (one: (typeof others)[number]): Extent => {
    if (one.isUrgent) return extents.urgent
    // These explain the command in the third line.
    const isNext = one.code === 'run-waiting' || (one.command !== '' && one.command === seen.command)
    return isNext ? 'whole' : extents.upkeep
  }
  const findingLine = (one: (typeof others)[number]): Line => {
    const [label, extent] = [one.isUrgent ? 'Also: ' : 'Upkeep: ', extentOf(one)]
    const said = spansOf(label + cut(filled([one.message, one.remedy]).join(' '), extent))
    const isNew = extent === 'whole' && one.command !== '' && one.command !== seen.command
    return {
      ...(isNew ? item(...said, ' Command: ', code(one.command)) : item(...said)),
      ...(one.isUrgent && { tone: 'warn' }),
    }
  }
  const counted = others.filter((one) => extentOf(one) === 'count')
  const hidden = filled([
    extents.unknown === 'count' && unknown.length > 0 ? countOf(unknown.length, 'incomplete check') : '',
    findingNames(counted),
    extents.upkeep === 'count' && warnings.length > 0
      ? `${countOf(warnings.length, 'risk')} in the inventory`
      : '',
  ])
  const lines = linesOf(
    others.filter((one) => !counted.includes(one)).map(findingLine),
    extents.unknown !== 'count' && unknown.map((one) => item(`Unknown: ${cut(one, extents.unknown)}`)),
    extents.upkeep !== 'count' && warnings.map((one) => item(`Risk: ${cut(one, extents.upkeep)}`)),
    hidden.length > 0 && toned('muted', `In the details: ${hidden.join(', ')}.`),
  )
  return isUrgent && lines.length > 0 ? [text(), ...lines] : lines
}
