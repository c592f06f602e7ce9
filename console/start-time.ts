import { type Content, html } from '../audit/report/markup.ts'
import type { Query } from '../audit/site/request.ts'

/** The part of a runbook's form that schedules the run. */

export const startTimeFields = (fields: Query): Content =>
  html`<details ${fields.text('at') !== undefined && html`open`}>
    <summary>Start later</summary>
    <div class="field">
      <label for="at">Start time</label>
      <input id="at" name="at" type="datetime-local" value="${fields.text('at') ?? ''}" />
      <div class="note">The run is approved now. It holds no lock until this time.</div>
    </div>
    <div class="field">
      <label for="zone">Time zone</label>
      <input id="zone" name="zone" list="zones" maxlength="60" value="${fields.text('zone') ?? 'UTC'}" />
      <datalist id="zones">
        ${['UTC', ...Intl.supportedValuesOf('timeZone')].map((zone) => html`<option value="${zone}"></option>`)}
      </datalist>
    </div>
  </details>`

/** Returns the time that those fields hold, as `quorate run --at` takes it. */
export function startTimeIn(fields: Query): string | undefined {
  const at = fields.text('at')
  return at && `${at.replace('T', ' ')} ${fields.text('zone') ?? 'UTC'}`
}

/** Carries those fields over to an address. */
export function withStartTime(path: string, fields: Query): string {
  const [at, zone = 'UTC'] = [fields.text('at'), fields.text('zone')]
  if (at === undefined) return path
  return `${path}${path.includes('?') ? '&' : '?'}${new URLSearchParams({ at, zone }).toString()}`
}
