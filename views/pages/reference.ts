import { actionsPage, type PagedAction } from './action-page.ts'
import type { Program } from '../../dsl/program/program.ts'
import { type Origin, runbookPage, runbooksIndex } from './runbook-page.ts'

export interface PagedRunbook extends Pick<Origin, 'file' | 'link'> {
  readonly program: Program
  /** The runbook's source text. */
  readonly text: string
}

export interface Reference {
  readonly actions: readonly PagedAction[]
  readonly runbooks: readonly PagedRunbook[]
  /** The command that generates the pages, as Markdown. */
  readonly madeBy: string
  /** An introduction to the list of runbooks. */
  readonly about: string
}

/** Generates the Markdown reference pages, keyed by path: one for all actions, one per runbook and a runbook index. */
export function referencePages(reference: Reference): Readonly<Record<string, string>> {
  const { actions, runbooks, madeBy, about } = reference
  const programs = runbooks.map(({ program }) => program)
  const internal = new Set(actions.filter((action) => action.internal).map(({ name }) => name))
  const pages = runbooks.map(
    ({ program, text, ...origin }) =>
      [`runbooks/${program.name}.md`, runbookPage(program, text, { madeBy, internal, ...origin })] as const,
  )
  const intro = `${about} \`quorate runbooks\` lists them in the terminal.`
  return {
    'actions.md': actionsPage(
      actions.filter(({ name }) => !internal.has(name)),
      madeBy,
    ),
    'runbooks/README.md': runbooksIndex(programs, intro),
    ...Object.fromEntries(pages),
  }
}
