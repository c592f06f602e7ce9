/** The result of editing a configuration file. */
export type EditedText =
  | { readonly ok: true; readonly text: string }
  /** The text cannot be edited. `message` is a clause with the reason. */
  | { readonly ok: false; readonly message: string }

export function notEdited(message: string): EditedText {
  return { ok: false, message }
}
