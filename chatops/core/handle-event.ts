import { Rejected, Unreachable } from '../../client/errors.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import { accountOf, type Caller, refuse, reply } from './caller.ts'
import { cancel, decideByClick, decideByCommand } from './decide.ts'
import type { Gateway } from './gateway-parts.ts'
import { type Command, parse } from '../message/grammar.ts'
import { giveHint, guess } from './hint.ts'
import { help, runbooks, runs, show, status } from './look.ts'
import { answerOffer } from './offer.ts'
import { type ChatEvent, Misconfigured, textOf } from './platform.ts'
import { answerDraft, findDraft, findDraftInRoom, givesUp, requestRun, submitForm } from './draft.ts'

/**
 * Handles an event. Handling the same event again after a crash has no second effect. Errors are answered in the room.
 * An error that nobody there can fix is thrown, too.
 */
export async function handleEvent(gateway: Gateway, heard: ChatEvent): Promise<void> {
  try {
    await handle(gateway, heard)
  } catch (error) {
    if (gateway.signal.aborted || error instanceof Misconfigured || !(error instanceof Error)) throw error
    const fixable = error instanceof Rejected || error instanceof Unreachable
    await reply(gateway, heard, `⛔ ${fixable ? '' : 'The bot has a problem: '}${error.message}`, 'error')
    if (!fixable) throw error
  }
}

async function handle(gateway: Gateway, heard: ChatEvent): Promise<void> {
  if (heard.kind === 'refused') return refuse(gateway, heard, `Nothing was done, because ${heard.why}.`)
  const account = accountOf(gateway, heard)
  const operator = gateway.store.people.operatorOf(account)
  const parsed = heard.kind === 'text' && heard.addressed ? parse(heard.text) : undefined
  // These commands are for everybody.
  if (parsed?.ok) {
    if (parsed.command.kind === 'enrol') return enrol(gateway, heard, parsed.command.code)
    if (parsed.command.kind === 'help') return help(gateway, heard, parsed.command.about)
    if (parsed.command.kind === 'runbooks') return runbooks(gateway, heard)
  }
  if (heard.kind === 'text' && heard.direct) return refuse(gateway, heard, ONLY_IN_ROOMS)
  if (operator === undefined) {
    // In a thread people also talk to each other.
    if (heard.kind === 'text' && !heard.addressed && !heard.mentioned) return
    return refuse(gateway, heard, NOT_ENROLLED)
  }
  const caller: Caller = { heard, account, operator }
  if (Date.now() - heard.atMs > gateway.answerWithinMs) return refuseLate(gateway, heard)
  switch (heard.kind) {
    case 'choice':
      return heard.word === 'yes' || heard.word === 'no'
        ? answerOffer(gateway, caller, heard.word === 'yes', heard.message)
        : decideByClick(gateway, caller, heard.word, heard.message)
    case 'form':
      return submitForm(gateway, caller, heard.draft, heard.values)
    case 'text': {
      const isInRoom =
        heard.addressed && heard.place.thread === undefined && /^(cancel|stop)$/i.test(heard.text)
      const draft = isInRoom ? findDraftInRoom(gateway, caller) : findDraft(gateway, caller)
      // Here "cancel" means the request, not a run.
      if (draft !== undefined && (!parsed?.ok || givesUp(heard.text)))
        return answerDraft(gateway, caller, draft, heard.text)
      if (parsed === undefined) return giveHint(gateway, caller, heard)
      if (parsed.ok) return execute(gateway, caller, parsed.command)
      await reply(gateway, heard, (await guess(gateway, caller, heard.text)) ?? parsed.message)
    }
  }
}

/** A command that waited while the gateway was down may be wrong by now. */
async function refuseLate(gateway: Gateway, heard: ChatEvent): Promise<void> {
  if (heard.kind === 'text' && !heard.addressed) return
  const age = elapsed(Date.now() - heard.atMs)
  await reply(
    gateway,
    heard,
    `I was offline when you said "${textOf(heard)}", ${age} ago. Say it again if you still want it. Nothing was done.`,
  )
}

const ONLY_IN_ROOMS =
  'In a direct message I take only "enrol CODE", "help" and "runbooks". Say everything else in the room, where others see it. Nothing was done.'

const NOT_ENROLLED =
  'This account is not enrolled. Ask an administrator for a code (`quorate chatops enrol NAME`), and say "enrol CODE" to me. Nothing was done.'

async function execute(gateway: Gateway, caller: Caller, command: Command): Promise<void> {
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
      return status(gateway, caller, command.cluster)
    case 'runs':
      return runs(gateway, caller, command.cluster)
    case 'show':
      return show(gateway, caller, command.run)
    case 'help':
    case 'runbooks':
    case 'enrol':
      // Handled above, for everybody.
      return
  }
}

async function enrol(gateway: Gateway, heard: ChatEvent, code: string): Promise<void> {
  const enrolled = gateway.store.people.enrol(code, accountOf(gateway, heard))
  if (enrolled.kind === 'unknown')
    return refuse(
      gateway,
      heard,
      'This code is invalid or has expired. `quorate chatops enrol NAME` creates a new one.',
    )
  const { kind, operator } = enrolled
  await reply(
    gateway,
    heard,
    kind === 'enrolled'
      ? `✅ This account now belongs to ${operator}. Say "help" for a list of commands.`
      : `This account belongs to ${operator} already. \`quorate chatops forget ${operator}\` removes it.`,
  )
}
