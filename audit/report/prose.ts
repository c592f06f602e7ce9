import { type Content, html } from './markup.ts'

const withCode =
  (quoted: RegExp) =>
  (text = ''): Content =>
    text.split(quoted).map((part, at) => (at % 2 === 1 ? html`<code>${part}</code>` : part))

/** Renders one of Quorate's messages, in which backticks mark names and commands. */
export const messageHtml = withCode(/`([^`\n]+)`/)

/** Renders text that may quote a user's script, whose backticks have a meaning. Only Quorate's commands become code. */
export const quotedHtml = withCode(/`(quorate [^`\n]+)`/)
