import { outsideClusters } from '../../dsl/policy/chat-policy.ts'
import { checkInputs, inputProblemsText } from '../../dsl/program/inputs.ts'
import { suggest } from '../../dsl/util/near.ts'
import type { Json, Program } from '../../dsl/program/program.ts'
import { type Caller, checkAllowed, refuse, reply } from './caller.ts'
import type { Draft, RunRequest } from './collections.ts'
import { brokenText, type Gateway } from './gateway-parts.ts'
import type { ChatCommand } from '../message/grammar.ts'
import { answerInThread, formFields, inputMessage, missingInputs } from './inputs.ts'
import { clustersOf, offerPlan, startAndFollow } from './offer.ts'
import { type ChatPlace, type FormValues, isSamePlace } from './platform.ts'

/**
 * Runs or plans a runbook, prompting for any missing inputs. A runbook that makes changes is planned first, and the
 * caller must confirm the plan.
 */
export async function requestRun(
  caller: Caller,
  command: Extract<ChatCommand, { readonly runbook: string }>,
): Promise<void> {
  const { event, operator, account } = caller
  if (await checkAllowed(caller, command.kind, { runbook: command.runbook }))
    await proceed(caller, { ...command, by: operator, account, place: event.place })
}

/**
 * Continues a request with the inputs given so far. Replies with any errors and returns the names of invalid inputs.
 */
async function proceed(caller: Caller, request: RunRequest, asked?: string): Promise<readonly string[]> {
  const { files } = caller
  const programs = await files.programs()
  const program = programs.get(request.runbook)
  if (program === undefined) {
    const hint = suggest(request.runbook, programs.keys()) ?? ''
    const file = (await files.broken()).get(request.runbook)
    const why =
      file === undefined ? `Unknown runbook "${request.runbook}". ${hint}` : brokenText(request.runbook, file)
    await reply(caller, `${why} Nothing was started.`)
    return []
  }
  const checked = checkInputs(program.inputs, request.inputs, await files.inventory())
  const missing = missingInputs(program, request.inputs)
  const problems = checked.ok ? [] : checked.problems.filter(({ input }) => !missing.includes(input))
  if (problems.length > 0) {
    const invalid = problems.map(({ input }) => input)
    const next = asked !== undefined && invalid.includes(asked) ? answerInThread : 'Nothing was started.'
    await reply(caller, `${inputProblemsText(problems)}\n${next}`)
    return invalid
  }
  if (missing.length > 0) await askForInputs(caller, request, program, missing)
  else if (checked.ok) await planOrStart(caller, request, program, checked.value)
  return []
}

/** Shows a form if the platform supports forms. Otherwise prompts for one input at a time. */
async function askForInputs(
  caller: Caller,
  request: RunRequest,
  program: Program,
  missing: readonly string[],
): Promise<void> {
  const { platform, drafts, files, messenger, answerWithinMs, event } = caller
  const untilMs = Date.now() + answerWithinMs
  const inventory = await files.inventory()
  if (platform.showForm !== undefined) {
    drafts.put(event.id, { ...request, asked: '' }, untilMs)
    const fields = formFields(program, request.inputs, inventory)
    if (await platform.showForm(event, { draft: event.id, title: program.title, fields })) return
  }
  const [asked = ''] = missing
  const message = inputMessage(program, asked, request.inputs, inventory)
  const id = await messenger.post(`${event.id}/ask`, request.place, message)
  // The first prompt starts the thread in which the answers are expected.
  const place: ChatPlace = { room: request.place.room, thread: request.place.thread ?? id }
  drafts.put(event.id, { ...request, asked, place }, untilMs)
}

export type StoredDraft = { readonly key: string; readonly value: Draft }

/** Finds the caller's latest request that is waiting for an input in this room or thread. */
export const findDraft = ({ drafts, account, event }: Caller): StoredDraft | undefined =>
  drafts.all().findLast(
    ({ key, value }) =>
      // If this event is being handled again after a crash, its own draft already exists.
      key !== event.id &&
      value.account === account &&
      value.asked !== '' &&
      isSamePlace(value.place, event.place),
  )

/** Finds the caller's latest request that is waiting for an input in any thread of this room. */
export const findDraftInRoom = ({ drafts, account, event }: Caller): StoredDraft | undefined =>
  drafts
    .all()
    .findLast(
      ({ value }) => value.account === account && value.asked !== '' && value.place.room === event.place.room,
    )

/** Returns whether a reply withdraws the request. */
export const isWithdrawal = (text: string): boolean => /^(no|cancel|stop|never mind)$/i.test(text.trim())

/** Uses a reply as the value of the input that the bot prompted for. */
export async function answerDraft(
  caller: Caller,
  { key, value: { asked, ...request } }: StoredDraft,
  text: string,
): Promise<void> {
  const given = text.trim()
  if (isWithdrawal(given)) {
    caller.drafts.drop(key)
    await reply(caller, 'Nothing was started.')
    return
  }
  const value = given.startsWith(`${asked}=`) ? given.slice(asked.length + 1) : given
  const inputs = { ...request.inputs, [asked]: value }
  const invalid = await proceed(caller, { ...request, inputs }, asked)
  // Keep the prompt open after an invalid answer.
  if (!invalid.includes(asked)) caller.drafts.drop(key)
}

/** Checks the values of a form. Returns an error message for each invalid field. */
export async function checkForm(
  { drafts, files }: Gateway,
  draft: string,
  values: FormValues,
): Promise<Readonly<Record<string, string>>> {
  const request = drafts.get(draft)
  const program = request && (await files.programs()).get(request.runbook)
  if (program === undefined) return {}
  const checked = checkInputs(program.inputs, values, await files.inventory())
  return checked.ok ? {} : Object.fromEntries(checked.problems.map(({ input, message }) => [input, message]))
}

export async function submitForm(caller: Caller, draft: string, values: FormValues): Promise<void> {
  const found = caller.drafts.get(draft)
  if (found === undefined)
    return refuse(caller, 'This form has expired. Request it again. Nothing was started.')
  if (found.by !== caller.operator)
    return refuse(caller, `Only ${found.by} can submit this form. Nothing was started.`)
  const { asked: _asked, ...request } = found
  await proceed(caller, { ...request, inputs: values })
}

async function planOrStart(
  caller: Caller,
  request: RunRequest,
  program: Program,
  inputs: Readonly<Record<string, Json>>,
): Promise<void> {
  const { event } = caller
  const clusters = clustersOf(program, inputs)
  if (!(await checkAllowed(caller, request.kind, { runbook: program.name, clusters }))) return
  const cluster = clusters.find((name) => name !== outsideClusters)
  if (request.kind === 'plan' || program.effect !== 'read') return offerPlan(caller, request, cluster)
  const status = await reply(caller, `⏳ ${program.title} …`, 'status')
  await startAndFollow(caller, { request, key: event.id, status })
}
