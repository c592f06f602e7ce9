import type { KeptChange } from '../../dsl/inventory/kept-changes.ts'
import { type Command, unknownName, exitCodes } from '../command.ts'
import { currentUser } from '../identity.ts'
import { reportDoubts } from '../files/inventory-doubts.ts'
import { inventoryFile, inventoryFlag } from '../files/inventory-file.ts'
import { recordFlag, withRecord } from '../record.ts'
import { plainLine } from '../view/terminal.ts'

const shown = ({ cluster, says, run, at }: KeptChange) => ({ cluster, says, run, at })

const lineOf = ({ cluster, says, run, at }: KeptChange): string =>
  plainLine(`${cluster}: ${says} (${run}, ${at})`)

export const inventoryDiff: Command = {
  name: 'inventory diff',
  usage: '[--inventory FILE] [--check]',
  summary: 'print a patch of changes made by runs but missing from the inventory',
  details: `Requires the audit log, but no worker. In a Git checkout, run \`quorate inventory diff | git apply\`. For any other
copy, apply the patch in the inventory's directory. The members are asked to confirm the changes, with a warning if they are
unreachable. Exits with code 2 if the file is invalid or conflicts with a change, or if the members contradict a change.`,
  flags: {
    inventory: inventoryFlag,
    check: { help: 'exit with code 1 if the inventory is missing a change' },
    ...recordFlag,
  },
  async run(invocation) {
    const { flags, terminal, environment } = invocation
    const inventory = inventoryFile(flags.text('inventory'), environment)
    const { readCurrentInventory, requireAgreement } = await import('../../worker/inventory/kept.ts')
    const { patchFor } = await import('../files/inventory-patch.ts')
    return withRecord(invocation, async (record) => {
      const now = await readCurrentInventory(inventory, record)
      requireAgreement(now)
      const doubts = await reportDoubts(now, terminal)
      if (doubts.some(({ isContradicted }) => isContradicted)) return exitCodes.usage
      const patches = now.texts
        .filter((one) => !now.files.texts.includes(one))
        .map((one) => patchFor(one, process.cwd()))
      const patch = patches.map((one) => one.patch).join('')
      const pending = patch === '' ? [] : now.pending
      if (flags.on('json')) {
        const files = patches.map(({ file }) => file)
        terminal.out(JSON.stringify({ inventory, changes: pending.map(shown), files, patch }, null, 2))
      } else if (patch === '')
        terminal.err(plainLine(`${inventory} already includes all changes recorded in ${record.name}.`))
      else {
        for (const change of pending) terminal.err(lineOf(change))
        terminal.write(patch)
      }
      for (const { obstacle } of patches) if (obstacle !== undefined) terminal.err(plainLine(obstacle))
      return flags.on('check') && patch !== '' ? exitCodes.failed : exitCodes.done
    })
  },
}

export const inventoryForget: Command = {
  name: 'inventory forget',
  usage: 'CLUSTER [--inventory FILE] [--yes]',
  summary: 'drop the recorded changes for a cluster and use only the inventory file',
  details: `Use this for a cluster that was changed or rebuilt outside Quorate. Without --yes, only shows what would be dropped. No
files or hosts are changed.`,
  flags: {
    inventory: inventoryFlag,
    yes: { help: 'actually drop the changes' },
    ...recordFlag,
  },
  positionals: { min: 1, max: 1 },
  async run(invocation) {
    const { positionals, flags, terminal, environment } = invocation
    const [cluster = ''] = positionals
    const inventory = inventoryFile(flags.text('inventory'), environment)
    const { readCurrentInventory } = await import('../../worker/inventory/kept.ts')
    const { inventoryLog } = await import('../../worker/inventory/log.ts')
    const write = flags.on('yes')
    return withRecord({ ...invocation, write }, async (record) => {
      const { files, all, pending } = await readCurrentInventory(inventory, record)
      const names = Object.keys(files.inventory.clusters)
      if (!names.includes(cluster)) throw unknownName('cluster', cluster, names)
      const changes = all.filter((one) => one.cluster === cluster).map(({ n }) => n)
      const lacked = pending.filter((one) => one.cluster === cluster)
      const who = { by: currentUser(environment), at: new Date().toISOString() }
      if (write && changes.length > 0)
        await inventoryLog(async () => record, inventory).add({ kind: 'forgotten', changes, ...who })
      if (flags.on('json'))
        terminal.out(JSON.stringify({ dryRun: !write, cluster, changes: lacked.map(shown) }, null, 2))
      else {
        for (const change of lacked) terminal.out(`${write ? 'Dropped' : 'Would drop'} ${lineOf(change)}`)
        if (write) terminal.out(`${cluster} is now defined by the inventory files alone.`)
        else if (lacked.length > 0) terminal.out('Add --yes to drop them.')
        else terminal.out(`The inventory files already include all changes to ${cluster}.`)
      }
    })
  },
}
