import { Rejected, Unreachable } from '../../client/errors.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import { accountOf, type Caller, refuse, reply } from './caller.ts'
import { cancel, decideByClick, decideByCommand } from './decide.ts'
import type { Gateway } from './gateway-parts.ts'
import { type ChatCommand, parse } from '../message/grammar.ts'
import { giveHint, guessCommand } from './hint.ts'
import { showHelp, showRunbooks, showRuns, show, showStatus, showDetails } from './look.ts'
import { answerOffer } from './offer.ts'
import { type ChatEvent, Misconfigured, eventText } from './platform.ts'
import { answerDraft, findDraft, findDraftInRoom, isWithdrawal, requestRun, submitForm } from './draft.ts'

/**
 * Handles an event idempotently, so the call is safe to repeat after a crash. All errors are reported in the room.
 * Errors that users cannot fix from chat are also rethrown.
 */
export async function handleEvent(gateway: Gateway, event: ChatEvent): Promise<void> {
  try {
    await handle(gateway, event)
  } catch (error) {
    if (gateway.signal.aborted || error instanceof Misconfigured || !(error instanceof Error)) throw error
    const fixable = error instanceof Rejected || error instanceof Unreachable
    await reply(gateway, event, `⛔ ${fixable ? '' : 'Bot error: '}${error.message}`, 'error')
    if (!fixable) throw error
  }
}

async function handle(gateway: Gateway, event: ChatEvent): Promise<void> {
  if (event.kind === 'refused') return refuse(gateway, event, `Request ignored because ${event.why}.`)
  const account = accountOf(gateway, event)
  const operator = gateway.store.people.operatorOf(account)
  const parsed = event.kind === 'text' && event.addressed ? parse(event.text) : undefined
  // These commands do not require enrollment.
  if (parsed?.ok) {
    if (parsed.command.kind === 'enrol') return enrol(gateway, event, parsed.command.code)
    if (parsed.command.kind === 'help') return showHelp(gateway, event, parsed.command.about)
    if (parsed.command.kind === 'runbooks') return showRunbooks(gateway, event)
  }
  if (event.kind === 'text' && event.direct) return refuse(gateway, event, ONLY_IN_ROOMS)
  if (operator === undefined) {
    // Users also talk to each other in threads.
    if (event.kind === 'text' && !event.addressed && !event.mentioned) return
    return refuse(gateway, event, NOT_ENROLLED)
  }
  const caller: Caller = { event, account, operator }
  if (Date.now() - event.atMs > gateway.answerWithinMs) return refuseLate(gateway, event)
  switch (event.kind) {
    case 'choice':
      return event.word === 'yes' || event.word === 'no'
        ? answerOffer(gateway, caller, event.word === 'yes', event.message)
        : decideByClick(gateway, caller, event.word, event.message)
    case 'form':
      return submitForm(gateway, caller, event.draft, event.values)
    case 'text': {
      const isInRoom =
        event.addressed && event.place.thread === undefined && /^(cancel|stop)$/i.test(event.text)
      const draft = isInRoom ? findDraftInRoom(gateway, caller) : findDraft(gateway, caller)
      // Here "cancel" refers to the pending request, not to a run.
      if (draft !== undefined && (!parsed?.ok || isWithdrawal(event.text)))
        return answerDraft(gateway, caller, draft, event.text)
      if (parsed === undefined) return giveHint(gateway, caller, event)
      if (parsed.ok) return execute(gateway, caller, parsed.command)
      await reply(gateway, event, (await guessCommand(gateway, caller, event.text)) ?? parsed.message)
    }
  }
}

/** Refuses a command that was queued while the gateway was down, because it may be out of date. */
async function refuseLate(gateway: Gateway, event: ChatEvent): Promise<void> {
  if (event.kind === 'text' && !event.addressed) return
  const age = elapsed(Date.now() - event.atMs)
  await reply(
    gateway,
    event,
    `I was offline when you said "${eventText(event)}", ${age} ago. Send it again if you still need it. Nothing was changed.`,
  )
}

const ONLY_IN_ROOMS =
  'In direct messages I only accept "enrol CODE", "help" and "runbooks". Send all other commands in the room, where others can see them. Nothing was changed.'

const NOT_ENROLLED =
  'This account is not enrolled. Ask an administrator for a code (`quorate chatops enrol NAME`), then send me "enrol CODE". Nothing was changed.'

async function execute(gateway: Gateway, caller: Caller, command: ChatCommand): Promise<void> {
  switch (command.kind) {
    case 'run':
    case 'plan':
      return requestRun(gateway, caller, command)
    case 'answer':
      return answerOffer(gateway, caller, command.yes)
    case 'decide':
      return decideByCommand(gateway, caller, command)
    case 'cancel':
      return cancel(gateway, caller, command.run)
    case 'status':
      return showStatus(gateway, caller, command.cluster)
    case 'runs':
      return showRuns(gateway, caller, command.cluster)
    case 'show':
      return show(gateway, caller, command.run)
    case 'details':
      return showDetails(gateway, caller, command.run)
    case 'help':
    case 'runbooks':
    case 'enrol':
      // Handled above, before the enrollment check.
      return
  }
}

async function enrol(gateway: Gateway, event: ChatEvent, code: string): Promise<void> {
  const enrolled = gateway.store.people.enrol(code, accountOf(gateway, event))
  if (enrolled.kind === 'unknown')
    return refuse(
      gateway,
      event,
      'This code is invalid or has expired. Create a new one with `quorate chatops enrol NAME`.',
    )
  const { kind, operator } = enrolled
  await reply(
    gateway,
    event,
    kind === 'enrolled'
      ? `✅ This account is now enrolled as ${operator}. Say "help" for a list of commands.`
      : `This account is already enrolled as ${operator}. To remove it, run \`quorate chatops forget ${operator}\`.`,
  )
}
