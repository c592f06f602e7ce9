import type { TemporalConnection } from '../client/connection.ts'
import { boundTo, decide } from '../client/decide.ts'
import { Rejected } from '../client/errors.ts'
import type { RunSnapshot } from '../client/run.ts'
import { watchRun } from '../client/watch-run.ts'
import { defined } from '../dsl/util/json.ts'
import { questionView } from '../views/run/question.ts'
import type { UpdateAnswer, UpdateArgument } from '../workflows/contract/run-api.ts'
import { type ExitCode, exitCodes, type Invocation } from './command.ts'
import { askToConfirm } from './view/question.ts'
import { shortId } from './view/short-id.ts'
import { writeLines } from './view/view-lines.ts'
import { waitingLines } from './view/view-waiting.ts'

/** Shows the edit that a run asks about after `retry --reload`, and confirms it if the user says so. */
export async function reviewReload(
  connection: TemporalConnection,
  id: string,
  retried: UpdateAnswer,
  invocation: Invocation & { readonly argument: UpdateArgument },
): Promise<ExitCode> {
  const { flags, terminal, print, argument } = invocation
  const run = await readNextQuestion(connection, id, retried.ask ?? 0)
  const waiting = run.status?.view.waiting
  const edit = waiting?.ask === (retried.ask ?? 0) + 1 ? waiting.approval?.edit : undefined
  if (!waiting || !edit)
    throw new Rejected(`The question was answered by someone else: quorate show ${shortId(id)}`)
  const shown = { id, ask: waiting.ask, difference: edit.difference }
  const columns = terminal.live ? terminal.size().columns : 120
  const options = { columns, colour: terminal.colour, now: Date.now(), details: true }
  const isAsked = terminal.live && terminal.keys !== undefined && !flags.on('json')
  if (!waiting.offers.includes('confirm') || !(flags.on('yes') || isAsked)) {
    print(
      { ...shown, reloaded: false, offers: waiting.offers },
      waitingLines(run, options).join('\n').trimStart(),
    )
    return exitCodes.waiting
  }
  const { lead, evidence } = questionView(waiting)
  if (!flags.on('json')) terminal.out(writeLines(evidence.length > 0 ? evidence : lead, options).join('\n'))
  const isConfirmed = flags.on('yes') || (await askToConfirm(terminal, 'Go on with these changes?'))
  const { by, door, comment } = argument
  const answer = { ...boundTo(run.status), ...defined({ by, door, comment }) }
  await decide(connection, id, isConfirmed ? 'confirm' : 'reject', answer)
  const after = await readNextQuestion(connection, id, waiting.ask ?? 0)
  const reloaded = isConfirmed && (after.status?.reloadedAt === waiting.ask || after.ending?.phase === 'done')
  const why = isConfirmed && after.status?.view.waiting?.note
  const message = reloaded
    ? `The run goes on with the corrected runbook: quorate watch ${shortId(id)}`
    : `${why || 'The run keeps its runbook.'} See: quorate show ${shortId(id)}`
  print({ ...shown, reloaded, message }, message)
  return reloaded ? exitCodes.done : exitCodes.waiting
}

/** Waits until a run has left the question `ask` behind: it asks a later one, has another program, or has ended. */
async function readNextQuestion(
  connection: TemporalConnection,
  id: string,
  ask: number,
): Promise<RunSnapshot> {
  for await (const update of watchRun(connection, id, {
    everyMs: 100,
    signal: AbortSignal.timeout(60_000),
  })) {
    if (update.kind !== 'seen') continue
    const { open, status } = update.run
    if (!open || status?.reloadedAt === ask || (status?.view.waiting?.ask ?? 0) > ask) return update.run
  }
  throw new Rejected(`The run has not responded within a minute: quorate show ${shortId(id)}`)
}
