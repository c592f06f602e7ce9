import { randomUUID } from 'node:crypto'
import type { ModalView } from './slack-blocks.ts'
import type { Message, SlackState } from './slack-state.ts'

/** Wraps an event in Slack's payload. See https://docs.slack.dev/apis/events-api#callback-field. */
export function eventCallback({ team, bot }: SlackState, event: object): object {
  return {
    type: 'event_callback',
    token: 'legacy',
    team_id: team,
    api_app_id: 'A0QUORATE',
    event,
    event_id: `Ev${randomUUID()}`,
    event_time: Math.floor(Date.now() / 1000),
    authorizations: [
      { enterprise_id: null, team_id: team, user_id: bot.user, is_bot: true, is_enterprise_install: false },
    ],
  }
}

/** Returns the fields of a message that apps receive. */
export function shown(message: Message): object {
  const { edits: _, pinged: __, metadata: ___, ...rest } = message
  return { type: 'message', ...rest }
}

/**
 * Returns a form filled in with a user's values, as in `view_submission`. See
 * https://docs.slack.dev/reference/interaction-payloads/view-interactions-payload.
 */
export function filledIn(view: ModalView, id: string, values: Readonly<Record<string, string>>): object {
  const answers = view.blocks.map(({ block_id, element, optional }) => {
    const value = values[block_id]
    if (value === undefined && optional !== true)
      throw new Error(`Slack does not send a form without "${block_id}".`)
    return [block_id, { [element.action_id]: answer(element, value) }]
  })
  return { ...view, id, state: { values: Object.fromEntries(answers) } }
}

function answer(element: ModalView['blocks'][number]['element'], value: string | undefined): object {
  const { type } = element
  if (type === 'plain_text_input') return { type, value: value ?? null }
  const chosen = element.options.find((option) => option.value === value)
  if (value !== undefined && chosen === undefined) throw new Error(`"${value}" cannot be chosen.`)
  return { type, selected_option: chosen ?? null }
}
