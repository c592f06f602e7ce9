import type { RetentionOptions } from '../../../audit/collect/retention.ts'
import type { Archive } from '../../../audit/record/archive.ts'
import type { Redactor } from '../../../audit/collect/collect-run.ts'
import { type Command, type Invocation, exitCodes } from '../../command.ts'
import { withConnection } from '../../connection.ts'
import { inventoryFile } from '../../files/inventory-file.ts'
import { recordFlag, openSealKeyForCommand, withRecord } from '../../record.ts'
import { wrapped } from '../../view/terminal.ts'

export const collect: Command = {
  name: 'audit collect',
  usage: '[--check]',
  summary: 'add finished runs to the audit log, as workers do',
  details: `Run this from cron, or when no worker has been able to reach the audit log for a long time. --check changes nothing and
reports runs that are about to expire from Temporal but are not yet in the audit log. Exits with code 1 if there are any, or
if a run could not be added.`,
  flags: {
    check: { help: 'only report runs that are about to expire from Temporal' },
    ...recordFlag,
  },
  run: (invocation) => {
    const { flags, terminal } = invocation
    const isCheck = flags.on('check')
    return withRecord({ ...invocation, write: !isCheck }, (store) =>
      withConnection(invocation, async ({ client, namespace, taskQueue }) => {
        const { checkRetention } = await import('../../../audit/collect/retention.ts')
        const where = { client, namespace, taskQueue, store }
        const done = isCheck ? nothing : await collected(where, invocation)
        const sight = await checkRetention(where)
        if (flags.on('json')) terminal.out(JSON.stringify({ ...done, retention: sight }, null, 2))
        else {
          for (const run of done.runs) terminal.out(`Added ${run} to the audit log.`)
          for (const { workflow, why } of done.failed) terminal.err(`${workflow}: ${why}`)
          for (const problem of done.anchors) terminal.err(problem)
          const text =
            sight.warning ?? 'All runs that are about to expire from Temporal are in the audit log.'
          wrapped(text, terminal.size().columns).forEach((line) => terminal.out(line))
        }
        const isComplete = sight.warning === undefined && done.failed.length + done.anchors.length === 0
        return isComplete ? exitCodes.done : exitCodes.failed
      }),
    )
  },
}

const nothing = { runs: [], failed: [], anchors: [] } as const

type Where = RetentionOptions & { readonly store: Archive }

async function collected(where: Where, invocation: Invocation) {
  const { createCollector } = await import('../../../audit/collect/collector.ts')
  const { createSealing } = await import('../../../audit/collect/sealing.ts')
  const { openAnchors } = await import('../../../audit/verify/anchor.ts')
  const anchors = openAnchors(invocation.environment['QUORATE_ANCHORS'] ?? '')
  const key = await openSealKeyForCommand(where.store, invocation)
  const { seal, publish } = createSealing(where.store, key, anchors)
  const clean = await knownSecrets(invocation)
  const done = await createCollector({ ...where, seal, clean }).pass()
  return { ...done, anchors: await publish() }
}

/** Loads the secrets that a worker with the same settings would redact, because a run may have printed them. */
async function knownSecrets({ environment }: Invocation): Promise<Redactor> {
  const { learnInventory, learnSettings } = await import('../../../worker/settings/known-secrets.ts')
  const { readConfiguration } = await import('../../../worker/settings/configuration.ts')
  const { loadInventory } = await import('../../../worker/inventory/inventory.ts')
  const { secrets } = await import('../../../activities/common/redact/secrets.ts')
  learnSettings(environment, readConfiguration(environment))
  await loadInventory(inventoryFile(undefined, environment)).then(learnInventory, () => undefined)
  return secrets
}
