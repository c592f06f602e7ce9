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

/** Sends a new page and a digest of its source data. Without a page, it only regenerates the IDs in the links. */
const showCatalogue = defineSignal<[page?: string, digest?: string]>('show')

/**
 * Shows the workers' clusters and runbooks in the Temporal UI. Never finishes. The start form prefills the input of an
 * earlier run with the same ID, so the links get new IDs after each use.
 */
export async function quorateCatalogue(hint: string, carried = ''): Promise<never> {
  let page = carried
  const show = (fresh?: unknown, digest?: unknown): void => {
    if (typeof fresh === 'string') page = fresh
    if (typeof digest === 'string') upsertMemo({ digest })
    setCurrentDetails(page.replaceAll(idPlaceholder, newIdEnding()))
  }
  show()
  setHandler(showCatalogue, show, { description: 'Used by workers to replace the page.' })
  await condition(() => workflowInfo().historyLength > 200 || workflowInfo().continueAsNewSuggested)
  return continueAsNew<typeof quorateCatalogue>(hint, page)
}
