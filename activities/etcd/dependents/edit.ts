import type { ActionContext } from '../../engine/action/action.ts'
import { ActionError } from '../../common/failure.ts'
import { readHostFile, replaceHostFile, type Replacement } from './host-file.ts'
import type { ChangeOnHost } from './outcome.ts'
import type { Edited } from '../../../dsl/inventory/inventory-edit.ts'

export interface FileEdit extends Omit<Replacement, 'text' | 'former'> {
  /** Returns the new content. Receives "" for a missing file. `note` is a sentence for the output. */
  readonly edit: (text: string) => Edited & { readonly note?: string | false }
  /** Creates the file if it is missing. Otherwise, a missing file is an error. */
  readonly create?: boolean
}

/**
 * Edits a file on a host and reloads the program that reads it. Does nothing if the file is already up to date and
 * loaded. Throws `ActionError` if the file cannot be edited, and propagates errors from `replaceHostFile`.
 */
export async function editHostFile(context: ActionContext, asked: FileEdit): Promise<ChangeOnHost> {
  const { host, path, create = false } = asked
  const { text, unloaded } = await readHostFile(context.host(host), asked)
  if (text === undefined && !create) throw new ActionError(missingFile(host, path))
  const edited = asked.edit(text ?? '')
  if (!edited.ok)
    throw new ActionError(
      `${path} on ${host} was not changed: ${edited.message}. Correct the file or the inventory, then retry.`,
    )
  const changed = edited.text !== (text ?? '')
  if (changed || unloaded) await replaceHostFile(context, { ...asked, text: edited.text, former: text ?? '' })
  const loaded =
    !changed && unloaded && 'The file was reloaded because an earlier attempt did not complete the reload.'
  return { host, path, changed, note: [loaded, edited.note].filter(Boolean).join(' ') }
}

export const missingFile = (host: string, path: string): string =>
  `${path} does not exist on ${host}. Correct or remove the entry under \`after\` in the inventory.`
