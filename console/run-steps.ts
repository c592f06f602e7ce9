import { type Content, html } from '../audit/report/markup.ts'
import type { RunSnapshot } from '../client/run.ts'
import type { RunLayout, StepList } from '../views/run/layout.ts'
import { shareOf, stepAppearances, stepNotes } from '../views/run/run.ts'

const [mostInOutline, mostSteps] = [40, 300]

/** Shows a run's phases and changes, with every step in the details. */
export function stepsHtml(steps: RunLayout['steps'], { progress }: RunSnapshot, nowMs: number): Content {
  const progressTexts = progress.map(({ text }) => text).filter(Boolean)
  const list = (some: StepList['all']) =>
    html`<ol class="steps">
      ${some.map((step) => {
        const { sign, tone } = stepAppearances[step.status]
        const isWorking = step.step === steps.working?.step
        const notes = stepNotes(step, isWorking ? progressTexts.join(', ') : '', nowMs)
        const row = [
          ' '.repeat(3 * Math.min(step.depth, 4)),
          html`<span class="${tone}" role="img" aria-label="${step.status}">${sign}</span>`,
          step.role === 'phase' ? html` <strong>${step.summary}</strong> ` : ` ${step.summary} `,
          html`<span class="aside">${notes.join(', ')}</span>`,
        ]
        return html`<li><span class="exact">${row}</span>${isWorking && progress.map(barOf)}</li>`
      })}
    </ol>`
  const around = ({ all, around: cut }: StepList, size: number) => {
    const { earlier, shown, later } = cut(all, size)
    const note = (text: string) => html`<p class="muted">${text}</p>`
    return [earlier.map(note), list(shown), later.map(note)]
  }
  return html`<div class="card">
    <h2>Steps</h2>
    ${steps.outline.length > 0 ? around(steps.short, mostInOutline) : html`<p class="muted">No step has made a change.</p>`}
    <details id="steps">
      <summary id="all-steps">Details: all steps</summary>
      ${around(steps, mostSteps)}
    </details>
  </div>`
}

function barOf(progress: RunSnapshot['progress'][number]): Content {
  const share = shareOf(progress)
  return (
    share &&
    html`<div>
      <progress max="100" value="${share.percent}" aria-label="Progress"></progress> ${share.amounts}
    </div>`
  )
}
