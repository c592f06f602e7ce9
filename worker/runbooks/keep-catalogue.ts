import { createHash } from 'node:crypto'
import { setImmediate as pause, setTimeout as sleep } from 'node:timers/promises'
import { type Client, WorkflowNotFoundError } from '@temporalio/client'
import { secrets } from '../../activities/common/redact/secrets.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { catalogueId, type UiPaths } from '../../views/pages/run-page.ts'
import type { Catalogue } from '../../dsl/program/action-spec.ts'
import type { Program } from '../../dsl/program/program.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { cataloguePage } from '../../workflows/catalogue/catalogue-page.ts'
import { compiledOnce } from '../start/load.ts'
import { isRunbook, readRunbooks, type RunbookOnDisk } from './runbooks.ts'

export interface CatalogueOptions {
  readonly client: Client
  readonly ui: UiPaths
  readonly recordUrl: string | undefined
  readonly consoleUrl: string | undefined
  readonly runbooks: readonly string[]
  readonly catalogue: Catalogue
  readonly inventory: () => Promise<Inventory>
  readonly say: (line: string) => void
}

const everyMs = 10_000

/** Keeps the catalogue workflow running and sends it a new page when the runbooks or the inventory change. */
export function keepCatalogue(options: CatalogueOptions): { close(): Promise<void> } {
  const stop = new AbortController()
  const ended = keep(options, stop.signal)
  return {
    async close() {
      stop.abort()
      await ended
    },
  }
}

/** The source data for the page. `clusters` is an error message if the inventory cannot be read. */
interface Content {
  readonly clusters: Inventory['clusters'] | string
  readonly sources: readonly RunbookOnDisk[]
}

async function keep(options: CatalogueOptions, signal: AbortSignal): Promise<void> {
  const { client, say, ui, recordUrl, consoleUrl } = options
  let [sent, failures] = ['', 0]
  while (!signal.aborted) {
    try {
      const clusters = await options.inventory().then((inventory) => inventory.clusters, messageOf)
      const sources = await readRunbooks(options.runbooks)
      const digest = createHash('sha256')
        .update(JSON.stringify([clusters, sources, ui, recordUrl, consoleUrl]))
        .digest('hex')
      // Pass a derived signal, because the client never removes the listeners that it adds.
      await client.withAbortSignal(AbortSignal.any([signal]), async () => {
        const shown = await digestShown(options)
        // Send each page only once. Otherwise, workers with different files would keep overwriting each other.
        if (shown === undefined || (shown !== digest && sent !== digest))
          await show(options, await pageOf(options, { clusters, sources }, signal), digest)
      })
      sent = digest
      failures = 0
    } catch (error) {
      if (++failures === 3)
        say(`Cannot update the catalogue in the Temporal UI: ${messageOf(error)} The worker will retry.`)
    }
    await sleep(everyMs, undefined, { signal }).catch(() => undefined)
  }
}

/** Returns undefined if the catalogue workflow is not running. */
async function digestShown({ client, ui }: CatalogueOptions): Promise<string | undefined> {
  try {
    const { status, memo } = await client.workflow.getHandle(catalogueId(ui.taskQueue)).describe()
    return status.name === 'RUNNING' ? String(memo?.['digest']) : undefined
  } catch (error) {
    if (error instanceof WorkflowNotFoundError) return undefined
    throw error
  }
}

async function pageOf(
  { ui, recordUrl, consoleUrl, catalogue }: CatalogueOptions,
  { clusters, sources }: Content,
  signal: AbortSignal,
): Promise<string> {
  const programs: Program[] = []
  const problems = typeof clusters === 'string' ? [clusters] : []
  for (const name of new Set(sources.filter(isRunbook).map((source) => source.name))) {
    // Compiling all runbooks at once would delay the heartbeats of running steps.
    await pause(undefined, { signal })
    try {
      const { program, warnings } = compiledOnce(name, sources, catalogue)
      programs.push(program)
      problems.push(...warnings.slice(0, 1))
    } catch {
      const files = sources.filter((source) => source.name === name).map(({ file }) => file)
      problems.push(
        `Runbook ${name} is not listed because it has errors. To see them, run: quorate lint ${files.join(' ')}`,
      )
    }
  }
  const listed = typeof clusters === 'string' ? {} : clusters
  return cataloguePage({ ui, recordUrl, consoleUrl, programs, problems, clusters: listed })
}

async function show({ client, ui }: CatalogueOptions, page: string, digest: string): Promise<void> {
  await client.workflow.signalWithStart('quorateCatalogue', {
    workflowId: catalogueId(ui.taskQueue),
    taskQueue: ui.taskQueue,
    // The first tab of a workflow shows its input.
    args: ['Open the User Metadata tab to see clusters and runbooks.'],
    signal: 'show',
    signalArgs: [secrets.known(page), digest],
  })
}
