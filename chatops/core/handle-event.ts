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
import { answerDraft, findDraft, findDraftInRoom, givesUp, requestRun, submitForm } from './draft.ts'

/**
 * Handles an event. Handling the same event again after a crash has no second effect. Errors are answered in the room.
 * An error that nobody there can fix is thrown, too.
 */
export async function handleEvent(gateway: Gateway, event: ChatEvent): Promise<void> {
  try {
    await handle(gateway, event)
  } catch (error) {
    if (gateway.signal.aborted || error instanceof Misconfigured || !(error instanceof Error)) throw error
    const fixable = error instanceof Rejected || error instanceof Unreachable
    await reply(gateway, event, `⛔ ${fixable ? '' : 'The bot has a problem: '}${error.message}`, 'error')
    if (!fixable) throw error
  }
}

async function handle(gateway: Gateway, event: ChatEvent): Promise<void> {
  if (event.kind === 'refused') return refuse(gateway, event, `Nothing was done, because ${event.why}.`)
  const account = accountOf(gateway, event)
  const operator = gateway.store.people.operatorOf(account)
  const parsed = event.kind === 'text' && event.addressed ? parse(event.text) : undefined
  // These commands are for everybody.
  if (parsed?.ok) {
    if (parsed.command.kind === 'enrol') return enrol(gateway, event, parsed.command.code)
    if (parsed.command.kind === 'help') return showHelp(gateway, event, parsed.command.about)
    if (parsed.command.kind === 'runbooks') return showRunbooks(gateway, event)
  }
  if (event.kind === 'text' && event.direct) return refuse(gateway, event, ONLY_IN_ROOMS)
  if (operator === undefined) {
    // In a thread people also talk to each other.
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
      // Here "cancel" means the request, not a run.
      if (draft !== undefined && (!parsed?.ok || givesUp(event.text)))
        return answerDraft(gateway, caller, draft, event.text)
      if (parsed === undefined) return giveHint(gateway, caller, event)
      if (parsed.ok) return execute(gateway, caller, parsed.command)
      await reply(gateway, event, (await guessCommand(gateway, caller, event.text)) ?? parsed.message)
    }
  }
}

/** A command that waited while the gateway was down may be wrong by now. */
async function refuseLate(gateway: Gateway, event: ChatEvent): Promise<void> {
  if (event.kind === 'text' && !event.addressed) return
  const age = elapsed(Date.now() - event.atMs)
  await reply(
    gateway,
    event,
    `I was offline when you said "${eventText(event)}", ${age} ago. Say it again if you still want it. Nothing was done.`,
  )
}

const ONLY_IN_ROOMS =
  'In a direct message I take only "enrol CODE", "help" and "runbooks". Say everything else in the room, where others see it. Nothing was done.'

const NOT_ENROLLED =
  'This account is not enrolled. Ask an administrator for a code (`quorate chatops enrol NAME`), and say "enrol CODE" to me. Nothing was done.'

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
      // Handled above, for everybody.
      return
  }
}

async function enrol(gateway: Gateway, event: ChatEvent, code: string): Promise<void> {
  const enrolled = gateway.store.people.enrol(code, accountOf(gateway, event))
  if (enrolled.kind === 'unknown')
    return refuse(
      gateway,
      event,
      'This code is invalid or has expired. `quorate chatops enrol NAME` creates a new one.',
    )
  const { kind, operator } = enrolled
  await reply(
    gateway,
    event,
    kind === 'enrolled'
      ? `✅ This account now belongs to ${operator}. Say "help" for a list of commands.`
      : `This account belongs to ${operator} already. \`quorate chatops forget ${operator}\` removes it.`,
  )
}
