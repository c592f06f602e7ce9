import type { KeptChange } from '../../dsl/inventory/kept-changes.ts'
import { type Command, type FlagSpec, unknownName } from '../command.ts'
import { whoAsks } from '../identity.ts'
import { exitCodes } from '../exit-codes.ts'
import { inventoryFile } from '../files/inventory-file.ts'
import { recordFlag, withRecord } from '../record.ts'
import { plainLine } from '../view/terminal.ts'

const inventoryFlag: FlagSpec = {
  type: 'string',
  value: 'FILE',
  help: 'the inventory (default: QUORATE_INVENTORY, else inventory.yaml)',
}

const shown = ({ cluster, says, run, at }: KeptChange) => ({ cluster, says, run, at })

const lineOf = ({ cluster, says, run, at }: KeptChange): string =>
  plainLine(`${cluster}: ${says} (${run}, ${at})`)

export const inventoryDiff: Command = {
  name: 'inventory diff',
  usage: '[--inventory FILE] [--check]',
  summary: 'print the changes that runs made and the inventory lacks, as a patch',
  details: `It needs the record, and no worker. In a checkout: \`quorate inventory diff | git apply\`. The patch for any other
copy applies in the directory of the inventory. Exit code 2 means that the file is invalid or in conflict with a change.`,
  flags: {
    inventory: inventoryFlag,
    check: { type: 'boolean', help: 'end with 1 if the inventory lacks a change' },
    ...recordFlag,
  },
  positionals: { min: 0, max: 0 },
  async run(invocation) {
    const { flags, terminal, environment } = invocation
    const inventory = inventoryFile(flags.text('inventory'), environment)
    const { readCurrentInventory, requireAgreement } = await import('../../worker/inventory/kept.ts')
    const { patchFor } = await import('../files/inventory-patch.ts')
    return withRecord(invocation, async (record) => {
      const now = await readCurrentInventory(inventory, record)
      requireAgreement(now)
      const patches = now.texts
        .filter((one) => !now.files.texts.includes(one))
        .map((one) => patchFor(one, process.cwd()))
      const patch = patches.map((one) => one.patch).join('')
      const pending = patch === '' ? [] : now.pending
      if (flags.on('json')) {
        const files = patches.map(({ file }) => file)
        terminal.out(JSON.stringify({ inventory, changes: pending.map(shown), files, patch }, null, 2))
      } else if (patch === '')
        terminal.err(plainLine(`${inventory} lacks no change that ${record.name} has.`))
      else {
        for (const change of pending) terminal.err(lineOf(change))
        terminal.write(patch)
      }
      for (const { file } of patches.filter(({ applies }) => !applies))
        terminal.err(plainLine(`git cannot patch ${file}, which is not in UTF-8. Make the change by hand.`))
      return flags.on('check') && patch !== '' ? exitCodes.failed : exitCodes.done
    })
  },
}

export const inventoryForget: Command = {
  name: 'inventory forget',
  usage: 'CLUSTER [--inventory FILE] [--yes]',
  summary: 'drop the changes that runs made to a cluster, so that its file alone counts',
  details: `For a cluster that was changed or built again without Quorate. Without --yes it only shows what it would drop. It
changes no file and no host.`,
  flags: { inventory: inventoryFlag, yes: { type: 'boolean', help: 'drop the changes' }, ...recordFlag },
  positionals: { min: 1, max: 1 },
  async run(invocation) {
    const { positionals, flags, terminal, environment } = invocation
    const [cluster = ''] = positionals
    const inventory = inventoryFile(flags.text('inventory'), environment)
    const { readCurrentInventory } = await import('../../worker/inventory/kept.ts')
    const { inventoryLog } = await import('../../worker/inventory/log.ts')
    const write = flags.on('yes')
    return withRecord(
      invocation,
      async (record) => {
        const { files, all, pending } = await readCurrentInventory(inventory, record)
        const names = Object.keys(files.inventory.clusters)
        if (!names.includes(cluster)) throw unknownName('cluster', cluster, names)
        const changes = all.filter((one) => one.cluster === cluster).map(({ n }) => n)
        const lacked = pending.filter((one) => one.cluster === cluster)
        const who = { by: whoAsks(environment), at: new Date().toISOString() }
        if (write && changes.length > 0)
          await inventoryLog(async () => record, inventory).add({ kind: 'forgotten', changes, ...who })
        if (flags.on('json'))
          terminal.out(JSON.stringify({ dryRun: !write, cluster, changes: lacked.map(shown) }, null, 2))
        else {
          for (const change of lacked) terminal.out(`${write ? 'Dropped' : 'Would drop'} ${lineOf(change)}`)
          if (write) terminal.out(`For ${cluster}, the files alone count.`)
          else
            terminal.out(
              lacked.length === 0 ? `The files lack no change of ${cluster}.` : 'Add --yes to do it.',
            )
        }
        return exitCodes.done
      },
      { write },
    )
  },
}
