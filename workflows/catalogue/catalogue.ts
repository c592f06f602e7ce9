import {
  condition,
  continueAsNew,
  defineSignal,
  setCurrentDetails,
  setHandler,
  upsertMemo,
  workflowInfo,
} from '@temporalio/workflow'

import { idPlaceholder, newIdEnding } from './catalogue-links.ts'

/** Sends a new page, with a digest of what it was made from. Without one, only the IDs in the links change. */
const showCatalogue = defineSignal<[page?: string, digest?: string]>('show')

/**
 * Shows the clusters and runbooks of the workers in the Temporal UI, and never ends. The start form loads the input of
 * an earlier run with the same ID, so the links get new IDs after each use.
 */
export async function quorateCatalogue(hint: string, carried = ''): Promise<never> {
  let page = carried
  const show = (fresh?: unknown, digest?: unknown): void => {
    if (typeof fresh === 'string') page = fresh
    if (typeof digest === 'string') upsertMemo({ digest })
    setCurrentDetails(page.replaceAll(idPlaceholder, newIdEnding()))
  }
  show()
  setHandler(showCatalogue, show, { description: 'For workers: replaces the page.' })
  await condition(() => workflowInfo().historyLength > 200 || workflowInfo().continueAsNewSuggested)
  return continueAsNew<typeof quorateCatalogue>(hint, page)
}
