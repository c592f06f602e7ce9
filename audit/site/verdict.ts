import type { ListVerdict } from '../report/listed.ts'
import { type Content, html } from '../report/markup.ts'
import { messageHtml } from '../report/prose.ts'
import { tamperedLines, uncheckedText, verifyAdvice } from '../report/verdict.ts'

/** Opens a page that shows several runs. It is empty if nothing is wrong. */
export function verdictHtml(verdict: ListVerdict): Content {
  const unchecked = uncheckedText(verdict)
  return [
    verdict.tampered.length > 0 &&
      html`<div class="box bad" role="alert">
        ${tamperedLines(verdict).map((line) => html`<p class="bad state">${line}</p>`)}
        <p>${messageHtml(verifyAdvice)}</p>
      </div>`,
    verdict.hasUnknownKey &&
      html`<div class="box warn">
        <p>${messageHtml(`A signing key is known only from the audit log. ${verifyAdvice}`)}</p>
      </div>`,
    unchecked && html`<p class="note">${messageHtml(unchecked)}</p>`,
  ]
}
