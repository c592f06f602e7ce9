import { identityText } from '../../dsl/policy/person.ts'
import { listRecentAndOpen, type RunSummary } from '../../client/run.ts'
import { chatTargetOf } from '../../dsl/policy/chat-policy.ts'
import { elapsed, momentText } from '../../dsl/util/duration.ts'
import { suggest } from '../../dsl/util/near.ts'
import { bySituation } from '../../dsl/program/situations.ts'
import type { Program } from '../../dsl/program/program.ts'
import { type Caller, checkAllowed, readPermissions, reply, type Exchange } from './caller.ts'
import { findAllowedRun } from './decide.ts'
import { brokenText } from './gateway-parts.ts'
import { usages } from '../message/grammar.ts'
import type { Message } from '../message/message.ts'
import { startAndFollow } from './offer.ts'
import { pagesOf } from '../message/message.ts'
import { runMessage } from '../message/run-message.ts'
import { code, item, type Line, linesOf, strong, text, title } from '../../views/run/lines.ts'
import { detailsMessage } from '../message/question-message.ts'
import { own } from '../../dsl/util/json.ts'
import { isBeforeStart, listedState } from '../../views/run/headline.ts'
import { systemOf } from '../../dsl/systems.ts'
import { isRequired } from '../../dsl/program/input-spec.ts'

const MOST_RUNS = 15

/** Lists the runs of one cluster, or of all clusters that the caller is allowed to view. */
export async function showRuns(caller: Caller, cluster: string | undefined): Promise<void> {
  const clusters = cluster === undefined ? undefined : [cluster]
  if (!(await checkAllowed(caller, 'look', { clusters }))) return
  const whyNot = await readPermissions(caller)
  const found = (await listRecentAndOpen(caller.connection)).filter(
    (run) =>
      (cluster === undefined || run.cluster === cluster) &&
      whyNot(caller.operator, 'look', chatTargetOf(run)) === undefined,
  )
  const of = cluster === undefined ? '' : ` on ${cluster}`
  const shown = [
    ...found.slice(0, MOST_RUNS),
    ...found.slice(MOST_RUNS).filter(isBeforeStart).slice(0, MOST_RUNS),
  ]
  const lines = [title(`Runs${of}`), ...shown.map(runLine)]
  await reply(caller, found.length === 0 ? `There are no runs${of}.` : { lines })
}

function runLine(run: RunSummary): Line {
  const { id, startedMs, endedMs = Date.now(), by } = run
  const status = listedState(run)
  const time = isBeforeStart(run) ? '' : `, ${elapsed(endedMs - startedMs)}, ${momentText(startedMs)}`
  const who = by === undefined ? '' : `, by ${identityText({ ...run, by })}`
  return item(code(id), ` ${status}${time}${who}`)
}

/** Shows a run's status and follows the run in this thread. */
export async function show(caller: Caller, named: string | undefined): Promise<void> {
  const { event } = caller
  const run = await findAllowedRun(caller, 'look', named)
  if (run === undefined) return
  const message = runMessage(run)
  const status = await reply(caller, message, 'status')
  const { room, thread = status } = event.place
  caller.follower.follow({ run: run.id, status, place: { room, thread } }, message)
}

/** Shows the full text of a run's question. */
export async function showDetails(caller: Caller, named: string | undefined): Promise<void> {
  const run = await findAllowedRun(caller, 'look', named)
  const waiting = run?.open ? run.status?.view.waiting : undefined
  if (!run) return
  const pages = waiting ? pagesOf(detailsMessage(waiting, run.down)) : [`${run.id} has no open question.`]
  for (const [at, page] of pages.entries()) await reply(caller, page, at === 0 ? 'reply' : `reply/${at + 1}`)
}

/** Shows a cluster's status by running the inspection of its kind. */
export async function showStatus(caller: Caller, named: string | undefined): Promise<void> {
  const { event, operator, account } = caller
  const all = (await caller.files.inventory())?.clusters ?? {}
  const clusters = Object.keys(all)
  const whyNot = await readPermissions(caller)
  const targetOn = (name?: string) => ({
    runbook: systemOf(own(all, name ?? '')).runbooks.inspect,
    clusters: name === undefined ? undefined : [name],
  })
  const visible = clusters.filter((name) => whyNot(operator, 'look', targetOn(name)) === undefined)
  const cluster = named ?? (visible.length === 1 ? visible[0] : undefined)
  if (!(await checkAllowed(caller, 'look', targetOn(cluster)))) return
  if (cluster === undefined || (clusters.length > 0 && !clusters.includes(cluster))) {
    const problem =
      cluster === undefined ? 'Specify a cluster: "status CLUSTER".' : `Unknown cluster "${cluster}".`
    await reply(caller, `${problem} ${suggest(cluster ?? '', visible) ?? ''}`.trim())
    return
  }
  const inputs = { cluster }
  await startAndFollow(caller, {
    request: {
      kind: 'run',
      runbook: targetOn(cluster).runbook,
      inputs,
      by: operator,
      account,
      place: event.place,
    },
    key: event.id,
    status: await reply(caller, `⏳ Inspecting ${cluster} …`, 'status'),
  })
}

export async function showRunbooks(exchange: Exchange): Promise<void> {
  const groups = bySituation([...(await exchange.files.programs()).values()])
  const lines = groups.map(([situation, some]) =>
    item(`${situation}: `, code(some.map(({ name }) => name).join(', '))),
  )
  const broken = [...(await exchange.files.broken())].map(([name, file]) => text(brokenText(name, file)))
  await reply(exchange, {
    lines: [title('Runbooks'), ...lines, ...broken, text('Say "help RUNBOOK" to list its inputs.')],
  })
}

/** Lists all commands, or explains a command or a runbook. */
export async function showHelp(exchange: Exchange, about: string | undefined): Promise<void> {
  const programs = await exchange.files.programs()
  const file = about === undefined ? undefined : (await exchange.files.broken()).get(about)
  const topic = (name: string) => (file === undefined ? topicMessage(programs, name) : brokenText(name, file))
  await reply(exchange, about === undefined ? commandsMessage() : topic(about))
}

const commandsMessage = (): Message => ({
  lines: [
    ...Object.values(usages).map(usageLine),
    text("RUN is a run ID or its last few characters. You can omit it in the run's thread."),
  ],
})

const usageLine = ({ usage, does }: (typeof usages)[string]): Line => item(code(usage), ` ${does}`)

function topicMessage(programs: ReadonlyMap<string, Program>, about: string): Message | string {
  const program = programs.get(about)
  if (program !== undefined) return runbookMessage(program)
  const usage = own(usages, about)
  if (usage !== undefined) return { lines: [usageLine(usage)] }
  const hint = suggest(about, [...programs.keys(), ...Object.keys(usages)]) ?? ''
  return `Unknown command or runbook "${about}". ${hint}`
}

function runbookMessage({ name, title: heading, inputs }: Program): Message {
  const usage = Object.entries(inputs).map(([input, spec]) =>
    isRequired(spec) ? `${input}=…` : `[${input}=…]`,
  )
  return {
    lines: linesOf(
      title(heading),
      text(code(['run', name, ...usage].join(' '))),
      Object.entries(inputs).map(([input, { description }]) => item(strong(input), ` ${description}`)),
    ),
  }
}
