import { App, type Receiver } from '@slack/bolt'
import { z } from 'zod'
import type { ChatEvent, PlatformHandlers } from '../core/platform.ts'
import { formId, readSubmittedForm } from './form.ts'
import { type Log, quietLogger } from './log.ts'
import { readClick, readSlashCommand } from './interactions.ts'
import { messageSchema, readSlackEvent, type SlackContext, type SlackMessage } from './hear.ts'

export interface EventOptions {
  readonly receiver: Receiver
  readonly context: SlackContext
  readonly handlers: PlatformHandlers
  readonly botToken: string
  readonly apiUrl: string
  readonly log: Log
}

/**
 * Creates the Bolt app that passes Slack events to the handlers. An event is acknowledged only after it is stored, so
 * Slack resends it if storing fails.
 */
export function createApp({ receiver, context, handlers, botToken, apiUrl, log }: EventOptions): App {
  const { team: teamId, user: botUserId, bot: botId } = context.self
  const app = new App({
    receiver,
    authorize: () => Promise.resolve({ botToken, botId, botUserId, teamId }),
    clientOptions: { slackApiUrl: apiUrl },
    convoStore: false,
    logger: quietLogger(log),
  })
  const hear = async (heard: ChatEvent | undefined): Promise<void> => {
    if (heard !== undefined) await handlers.hear([heard])
  }
  acknowledgeLast(app)
  app.error((error) => {
    log(`Slack: an event could not be stored, so it was not acknowledged (${error.message}).`)
    return Promise.reject(error)
  })
  app.event(/^(app_mention|message)$/, async ({ event }) => {
    const { channel, message } = messageIn(event)
    await hear(await readSlackEvent(context, channel, message))
  })
  app.command(/^\//, async ({ body, ack }) => {
    const heard = await readSlashCommand(context, body)
    await hear(heard)
    // Accepted commands are shown to the channel. The reason for a rejection is shown only to the sender.
    await ack(
      heard?.kind === 'refused' ? `Request ignored because ${heard.why}.` : { response_type: 'in_channel' },
    )
  })
  app.action({ type: 'block_actions' }, async ({ body, ack }) => {
    await hear(await readClick(context, body))
    await ack()
  })
  app.view({ type: 'view_submission', callback_id: formId }, async ({ body, ack }) => {
    const { heard, errors } = await readSubmittedForm(context, handlers, body)
    if (errors) return ack({ response_action: 'errors', errors })
    await hear(heard)
    return ack()
  })
  return app
}

/** Slack waits three seconds for an acknowledgement: https://docs.slack.dev/interactivity/handling-user-interaction. */
const ACKNOWLEDGE_WITHIN_MS = 2_000

/**
 * Delays the acknowledgement until the listeners succeed or Slack is about to time out (for example, when a user lookup
 * is slow). By default, Bolt acknowledges before running the listeners.
 */
function acknowledgeLast(app: App): void {
  const processEvent = app.processEvent.bind(app)
  app.processEvent = async (event) => {
    const answers: unknown[] = []
    let early: Promise<void> | undefined
    const timer = setTimeout(() => void (early = event.ack().catch(() => undefined)), ACKNOWLEDGE_WITHIN_MS)
    await processEvent({ ...event, ack: (answer) => Promise.resolve(void answers.push(answer)) }).finally(
      () => clearTimeout(timer),
    )
    if (early !== undefined) await early
    else if (answers.length > 0) await event.ack(answers[0])
  }
}

const eventSchema = messageSchema.extend({ channel: z.string() })
const editSchema = z.object({
  subtype: z.literal('message_changed'),
  channel: z.string(),
  message: messageSchema,
})

/** Extracts the message from an event. For an edit, returns the edited version. */
function messageIn(event: unknown): { readonly channel: string; readonly message: SlackMessage } {
  const edit = editSchema.safeParse(event)
  if (edit.success) return edit.data
  const { channel, ...message } = eventSchema.parse(event)
  return { channel, message }
}
