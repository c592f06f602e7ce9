import { everything, readable } from './build.ts'
import { htmlReport } from './html.ts'
import { markdownReport } from './markdown.ts'
import type { Report } from './model.ts'

/** Renders the report as JSON. Lone surrogates are escaped, so the text is always valid UTF-8. */
export const jsonReport = (report: Report): string => `${JSON.stringify(report, undefined, 2)}\n`

/** The formats of a report, by file extension. */
export const reportFormats = {
  html: { type: 'text/html', limits: readable, write: htmlReport },
  md: { type: 'text/markdown', limits: readable, write: markdownReport },
  json: { type: 'application/json', limits: everything, write: jsonReport },
}
