import type { RunSummary } from '../../client/run.ts'
import { identityText } from '../../dsl/policy/person.ts'
import { elapsed, momentText } from '../../dsl/util/duration.ts'
import { isBeforeStart, listedState } from '../../views/run/headline.ts'
import { code, item, type Line, linesOf, text, title } from '../../views/run/lines.ts'
import { botCommand, type Message, plainMessage } from './message.ts'

export interface RunsPage {
  readonly runs: readonly RunSummary[]
  readonly runbook?: string | undefined
  readonly cluster?: string | undefined
  readonly page: number
  readonly hasMore: boolean
  /** The number of runs that were searched, if Temporal has more. */
  readonly searched?: number | undefined
  /** A correction for a name that is unknown. */
  readonly hint?: string | undefined
}

/** Renders a page of runs. Its last line says where older runs are. */
export function runsMessage({ runs, runbook, cluster, page, hasMore, searched, hint }: RunsPage): Message {
  const which = `${runbook ? ` of ${runbook}` : ''}${cluster ? ` on ${cluster}` : ''}${page > 1 ? `, page ${page}` : ''}`
  if (hint && runs.length === 0) return plainMessage(`Found no runs${which}. ${hint}`)
  const flags = `${runbook ? ` --runbook ${runbook}` : ''}${cluster ? ` --cluster ${cluster}` : ''}`
  const limit =
    searched === undefined ? 'Temporal drops old runs' : `Only the newest ${searched} runs were searched`
  return {
    lines: linesOf(
      runs.length > 0 ? title(`Runs${which}`) : text(`Found no runs${which}.`),
      runs.map(runLine),
      hasMore
        ? text(
            'There are older runs: ',
            botCommand('runs', runbook, cluster && `on ${cluster}`, `page ${page + 1}`),
          )
        : text(
            `${limit}. The audit log keeps them: `,
            botCommand('recoveries', cluster),
            ', or ',
            code(`quorate audit list${flags}`),
          ),
    ),
  }
}

function runLine(run: RunSummary): Line {
  const { id, startedMs, endedMs = Date.now(), by } = run
  const time = isBeforeStart(run) ? '' : `, ${elapsed(endedMs - startedMs)}, ${momentText(startedMs)}`
  const who = by === undefined ? '' : `, by ${identityText({ ...run, by })}`
  return item(code(id), ` ${listedState(run)}${time}${who}`)
}
