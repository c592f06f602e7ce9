import type { Report } from './model.ts'

/** Renders the report as JSON. Lone surrogates are escaped, so the text is always valid UTF-8. */
export const jsonReport = (report: Report): string => `${JSON.stringify(report, undefined, 2)}\n`
