import { setImmediate as pause } from 'node:timers/promises'
import { secrets } from '../../activities/common/redact/secrets.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { catalogueId } from '../../views/pages/run-page.ts'
import { asListed, type ListedProgram } from '../../dsl/program/listing.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { cataloguePage } from '../../workflows/catalogue/catalogue-page.ts'
import { isRunbook, readRunbooks, type RunbookOnDisk } from './runbooks.ts'
import type { WorkerParts } from '../parts.ts'
import { keepRepeating } from '../repeat.ts'
import { sha256 } from '../../audit/record/chain.ts'
import { describeWorkflow } from '../locks/describe.ts'
import { compiledOnce } from './compiled-once.ts'

const everyMs = 10_000

/** Keeps the catalogue workflow running and sends it a new page when runbooks, actions or the inventory change. */
export function keepCatalogue(parts: WorkerParts) {
  const { client, environment, say, ui, recordUrl, consoleUrl } = parts
  let sent = ''
  const update = async (signal: AbortSignal): Promise<void> => {
    const clusters = await environment.inventory().then((inventory) => inventory.clusters, messageOf)
    const sources = await readRunbooks(parts.runbooks)
    const catalogue = parts.readCatalogue()
    const custom = [...catalogue.values()].filter(({ ofUser }) => ofUser)
    const digest = sha256(JSON.stringify([clusters, sources, custom, ui, recordUrl, consoleUrl]))
    // Pass a derived signal, because the client never removes the listeners that it adds.
    await client.withAbortSignal(AbortSignal.any([signal]), async () => {
      const shown = await describeWorkflow(client, catalogueId(ui.taskQueue))
      // Send each page only once. Otherwise, workers with different files would keep overwriting each other.
      if (shown?.status.name !== 'RUNNING' || (shown.memo?.['digest'] !== digest && sent !== digest))
        await show(parts, await pageOf({ ...parts, catalogue }, clusters, sources, signal), digest)
    })
    sent = digest
  }
  return keepRepeating(everyMs, update, (why) =>
    say(`Cannot update the catalogue in the Temporal UI: ${why} The worker will retry.`),
  )
}

/** `clusters` is an error message if the inventory cannot be read. */
async function pageOf(
  { ui, recordUrl, consoleUrl, catalogue }: WorkerParts,
  clusters: Inventory['clusters'] | string,
  sources: readonly RunbookOnDisk[],
  signal: AbortSignal,
): Promise<string> {
  const programs: ListedProgram[] = []
  const problems = typeof clusters === 'string' ? [clusters] : []
  for (const name of new Set(sources.filter(isRunbook).map((source) => source.name))) {
    // Compiling all runbooks at once would delay the heartbeats of running steps.
    await pause(undefined, { signal })
    try {
      const { program, warnings } = compiledOnce(name, sources, catalogue)
      programs.push(asListed(program, sources.find((source) => source.name === name) ?? {}))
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

async function show({ client, ui }: WorkerParts, page: string, digest: string): Promise<void> {
  await client.workflow.signalWithStart('quorateCatalogue', {
    workflowId: catalogueId(ui.taskQueue),
    taskQueue: ui.taskQueue,
    // The first tab of a workflow shows its input.
    args: ['Open the User Metadata tab to see clusters and runbooks.'],
    signal: 'show',
    signalArgs: [secrets.known(page), digest],
  })
}
