import type { RunSnapshot } from '../../client/run.ts'
import { isInspection } from '../../dsl/systems.ts'
import type { RunLayout } from '../../views/run/layout.ts'
import { code, linesOf, text, toned, withCode } from '../../views/run/lines.ts'
import { resultView, todoLines } from '../../views/run/result.ts'
import { shortId } from './short-id.ts'
import type { ViewOptions } from './terminal.ts'
import { writeResult } from './view-lines.ts'
import { outputLines } from './view-outputs.ts'

/** True for a completed inspection, whose verdict needs neither a header nor steps. */
export const isVerdictOnly = ({ runbook, ending }: RunSnapshot, { verbose }: ViewOptions): boolean =>
  !verbose && ending?.phase === 'done' && isInspection(runbook)

/** Formats how a run ended, and what is left to do. Starts with an empty line. */
export function endLines(
  run: RunSnapshot,
  { cause, state }: RunLayout,
  options: ViewOptions,
): readonly string[] {
  const { id, ending, recovery, terminated } = run
  if (ending === undefined) return []
  const outputs = ending.phase === 'done' ? ending.result.outputs : {}
  const { lead, shown, todo, hidden, hiddenFacts } = resultView(outputs, recovery)
  const { verbose = false, columns } = options
  const hasMore = hiddenFacts.length > 0 || hidden.some(({ lines }) => lines.length > 0)
  const causes = cause === '' ? [] : cause.split('\n').map((line) => toned(state.tone, ...withCode(line)))
  const closing = linesOf(
    todoLines(todo),
    terminated && text('To see what it left behind: ', code(`quorate audit report ${id}`)),
    hasMore &&
      !verbose &&
      toned(
        'muted',
        'Details: ',
        code(`quorate show ${isVerdictOnly(run, options) ? id : shortId(id)} --verbose`),
      ),
  )
  const lines = [
    ...writeResult(linesOf(causes, lead, verbose && hiddenFacts), options),
    ...outputLines(verbose ? [...shown, ...hidden] : shown, columns),
    ...writeResult(closing, options),
  ]
  return lines.length === 0 ? [] : ['', ...lines]
}
