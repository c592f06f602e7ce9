import type { types } from '@slack/bolt'
import { z } from 'zod'
import { shortened } from '../../dsl/util/text.ts'
import {
  type ChatPlace,
  type Field,
  type Form,
  type FormValues,
  type PlatformHandlers,
  refusedFor,
} from '../core/platform.ts'
import { type SlackContext, whyRefused } from './hear.ts'

/** The callback id of the gateway's forms. */
export const formId = 'quorate_form'

/** Converts a form to a Slack modal. Returns undefined if it exceeds Slack's limits. */
export function modal(form: Form, place: ChatPlace): types.ModalView | undefined {
  const metadata = JSON.stringify({ draft: form.draft, place })
  if (metadata.length > 3_000 || form.fields.length === 0 || form.fields.length > 100) return undefined
  return {
    type: 'modal',
    callback_id: formId,
    private_metadata: metadata,
    title: plain(form.title, 24),
    submit: plain('Send', 24),
    blocks: form.fields.map(inputBlock),
  }
}

function inputBlock(field: Field): types.InputBlock {
  const hint = field.hint === '' ? {} : { hint: plain(field.hint, 2_000) }
  return {
    type: 'input',
    block_id: field.name,
    label: plain(field.name, 2_000),
    optional: !field.required,
    element: inputElement(field),
    ...hint,
  }
}

/** Returns a select menu if the options fit Slack's limits, otherwise a text field. */
function inputElement({ options = [], value }: Field): types.StaticSelect | types.PlainTextInput {
  const listed =
    options.length > 0 && options.length <= 100 && options.every((text) => text !== '' && text.length <= 75)
  if (!listed)
    return {
      type: 'plain_text_input',
      action_id: answerId,
      ...(value !== undefined && { initial_value: value }),
    }
  const choices = options.map((text) => ({ text: plain(text, 75), value: text }))
  const chosen = choices.find((choice) => choice.value === value)
  return {
    type: 'static_select',
    action_id: answerId,
    options: choices,
    ...(chosen !== undefined && { initial_option: chosen }),
  }
}

const answerId = 'answer'

const plain = (text: string, most: number): types.PlainTextElement => ({
  type: 'plain_text',
  text: shortened(text, most),
  emoji: false,
})

const answerSchema = z.object({
  value: z.string().nullish(),
  selected_option: z.object({ value: z.string() }).nullish(),
})
/** The answers by block ID and action ID. */
const answersSchema = z.record(z.string(), z.record(z.string(), answerSchema))

/** https://docs.slack.dev/reference/interaction-payloads/view-interactions-payload */
const submissionSchema = z.object({
  user: z.object({ id: z.string() }),
  view: z.object({
    id: z.string(),
    private_metadata: z.string(),
    blocks: z.array(z.object({ block_id: z.string() })),
    state: z.object({ values: answersSchema }),
  }),
})
const metadataSchema = z.object({
  draft: z.string(),
  place: z.object({ room: z.string(), thread: z.string().exactOptional() }),
})

/**
 * Converts a submitted form. The view id is used as the event id, so a resubmitted form is processed only once.
 * Returns `errors` by field name instead if any values are invalid.
 */
export async function readSubmittedForm(context: SlackContext, handlers: PlatformHandlers, body: unknown) {
  const { user, view } = submissionSchema.parse(body)
  const { draft, place } = metadataSchema.parse(JSON.parse(view.private_metadata))
  const person = await context.person(user.id)
  const values = valuesOf(view.state.values)
  const form = { id: view.id, place, by: { id: person.id }, atMs: Date.now(), draft, values }
  const heard = refusedFor(whyRefused(context, person, place.room), { kind: 'form', ...form })
  const invalid = heard.kind === 'form' ? Object.entries(await handlers.check(draft, values)) : []
  if (invalid.length === 0) return { heard }
  // Slack shows errors only next to fields. If an input is not in the form, its error is shown on the first field.
  const fields = view.blocks.map((block) => block.block_id)
  const errors = invalid.map(([name, text]) => [fields.includes(name) ? name : fields[0], text])
  return { errors: Object.fromEntries(errors) }
}

const valuesOf = (answers: z.infer<typeof answersSchema>): FormValues =>
  Object.fromEntries(
    Object.entries(answers).flatMap(([name, { [answerId]: answer }]) => {
      const value = answer?.selected_option?.value ?? answer?.value ?? ''
      return value === '' ? [] : [[name, value]]
    }),
  )
