import { Rejected, Unreachable } from '../../client/errors.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import { type Caller, refuse, reply, type Exchange } from './caller.ts'
import { cancel, decideByClick, decideByCommand } from './decide.ts'
import type { Gateway } from './gateway-parts.ts'
import { type ChatCommand, parse } from '../message/grammar.ts'
import { giveHint, guessCommand } from './hint.ts'
import { showHelp, showRunbooks } from './help.ts'
import { showRecoveries, showRuns, showSummary } from './lists.ts'
import { show, showStatus, showDetails } from './look.ts'
import { answerOffer } from './offer.ts'
import { type ChatEvent, Misconfigured, eventText } from './platform.ts'
import { answerDraft, findDraft, findDraftInRoom, isWithdrawal, requestRun, submitForm } from './draft.ts'

/**
 * Handles an event idempotently, so the call is safe to repeat after a crash. All errors are reported in the room.
 * Errors that users cannot fix from chat are also rethrown.
 */
export async function handleEvent(gateway: Gateway, event: ChatEvent): Promise<void> {
  const account = `${gateway.platform.name}:${event.by.id}`
  const exchange = { ...gateway, event, account, operator: gateway.store.people.operatorOf(account) }
  try {
    await handle(exchange)
  } catch (error) {
    if (gateway.signal.aborted || error instanceof Misconfigured || !(error instanceof Error)) throw error
    const fixable = error instanceof Rejected || error instanceof Unreachable
    await reply(exchange, `⛔ ${fixable ? '' : 'Bot error: '}${error.message}`, 'error')
    if (!fixable) throw error
  }
}

async function handle(exchange: Exchange): Promise<void> {
  const { event, operator, answerWithinMs } = exchange
  if (event.kind === 'refused') return refuse(exchange, `Request ignored because ${event.why}.`)
  const parsed = event.kind === 'text' && event.addressed ? parse(event.text) : undefined
  // These commands do not require enrollment.
  if (parsed?.ok) {
    if (parsed.command.kind === 'enrol') return enrol(exchange, parsed.command.code)
    if (parsed.command.kind === 'help') return showHelp(exchange, parsed.command.about)
    if (parsed.command.kind === 'runbooks') return showRunbooks(exchange, parsed.command.all)
  }
  if (event.kind === 'text' && event.direct) return refuse(exchange, ONLY_IN_ROOMS)
  if (operator === undefined) {
    // Users also talk to each other in threads.
    if (event.kind === 'text' && !event.addressed && !event.mentioned) return
    return refuse(exchange, NOT_ENROLLED)
  }
  const caller: Caller = { ...exchange, operator }
  if (Date.now() - event.atMs > answerWithinMs) return refuseLate(exchange)
  switch (event.kind) {
    case 'choice':
      return event.word === 'yes' || event.word === 'no'
        ? answerOffer(caller, event.word === 'yes', event.message)
        : decideByClick(caller, event.word, event.message)
    case 'form':
      return submitForm(caller, event.draft, event.values)
    case 'text': {
      const isInRoom =
        event.addressed && event.place.thread === undefined && /^(cancel|stop)$/i.test(event.text)
      const draft = isInRoom ? findDraftInRoom(caller) : findDraft(caller)
      // Here "cancel" refers to the pending request, not to a run.
      if (draft !== undefined && (!parsed?.ok || isWithdrawal(event.text)))
        return answerDraft(caller, draft, event.text)
      if (parsed === undefined) return giveHint(caller, event)
      if (parsed.ok) return execute(caller, parsed.command)
      await reply(exchange, (await guessCommand(caller, event.text)) ?? parsed.message)
    }
  }
}

/** Refuses a command that was queued while the gateway was down, because it may be out of date. */
async function refuseLate(exchange: Exchange): Promise<void> {
  const { event } = exchange
  if (event.kind === 'text' && !event.addressed) return
  const age = elapsed(Date.now() - event.atMs)
  await reply(
    exchange,
    `I was offline when you said "${eventText(event)}", ${age} ago. Send it again if you still need it. Nothing was changed.`,
  )
}

const ONLY_IN_ROOMS =
  'In direct messages I only accept "enrol CODE", "help" and "runbooks". Send all other commands in the room, where others can see them. Nothing was changed.'

const NOT_ENROLLED =
  'This account is not enrolled. Ask an administrator for a code (`quorate chatops enrol NAME`), then send me "enrol CODE". Nothing was changed.'

async function execute(caller: Caller, command: ChatCommand): Promise<void> {
  switch (command.kind) {
    case 'run':
    case 'plan':
      return requestRun(caller, command)
    case 'answer':
      return answerOffer(caller, command.yes)
    case 'decide':
      return decideByCommand(caller, command)
    case 'cancel':
      return cancel(caller, command.run)
    case 'status':
      return showStatus(caller, command.cluster)
    case 'runs':
      return showRuns(caller, command)
    case 'recoveries':
      return showRecoveries(caller, command)
    case 'summary':
      return showSummary(caller, command.run)
    case 'show':
      return show(caller, command.run)
    case 'details':
      return showDetails(caller, command.run)
    case 'help':
    case 'runbooks':
    case 'enrol':
      // Handled above, before the enrollment check.
      return
  }
}

async function enrol(exchange: Exchange, code: string): Promise<void> {
  const enrolled = exchange.store.people.enrol(code, exchange.account)
  if (enrolled.kind === 'unknown')
    return refuse(
      exchange,
      "This code is invalid, has expired or is for another bot. Create a new one with `quorate chatops enrol NAME`, on this bot's machine and with its settings.",
    )
  const { kind, operator } = enrolled
  await reply(
    exchange,
    kind === 'enrolled'
      ? `✅ This account is now enrolled as ${operator}. Say "help" for a list of commands.`
      : `This account is already enrolled as ${operator}. To remove it, run \`quorate chatops forget ${operator}\`.`,
  )
}
