import { runPage, startPage, type UiPaths } from '../views/pages/run-page.ts'

/** Links to pages of the Temporal UI (2.54). */
export interface UiLinks {
  /** The page of a run. */
  run(id: string): string
  /**
   * The start form, prefilled with the ID, type and task queue. Passing an earlier run's ID also prefills that run's
   * inputs.
   */
  start(runbook: string, id: string): string
}

export const uiLinks = (ui: UiPaths): UiLinks => ({
  run: (id) => runPage(ui, id),
  start: (runbook, id) => startPage(ui, runbook, id),
})
