import { runPage, startPage, type UiPaths } from '../views/pages/run-page.ts'

/** Links to pages of the Temporal UI (2.54). */
export type UiLinks = ReturnType<typeof uiLinks>

export const uiLinks = (ui: UiPaths) => ({
  /** The page of a run. */
  run: (id: string) => runPage(ui, id),
  /**
   * The start form, prefilled with the ID, type and task queue. Passing an earlier run's ID also prefills that run's
   * inputs.
   */
  start: (runbook: string, id: string) => startPage(ui, runbook, id),
})
