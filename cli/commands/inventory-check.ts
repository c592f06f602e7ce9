import { closeAfter } from '../../dsl/util/attempt.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { actionDirectories } from '../action-specs.ts'
import { checkAll } from '../check-all.ts'
import { type Command, unknownName, exitCodes } from '../command.ts'
import { reportDoubts } from '../files/inventory-doubts.ts'
import { inventoryFile } from '../files/inventory-file.ts'
import { hasRecord, recordFlag } from '../record.ts'
import { differenceText } from '../view/inventory-difference.ts'
import { wrapped } from '../view/terminal.ts'

export const inventoryCheck: Command = {
  name: 'inventory check',
  usage: '[CLUSTER] [--inventory FILE]',
  summary: 'compare the inventory with the hosts and members',
  details: `Reads the inventory from --inventory, QUORATE_INVENTORY, inventory.yaml or a running \`quorate up\`, and
applies the changes stored in the audit log. It changes nothing. It reports whether this machine reaches each member directly or over SSH. A cluster of a custom
kind is queried through that kind's action in QUORATE_ACTIONS. The action runs with this shell's secrets. Exits with code 1 if
there are differences, and with code 2 if the file is invalid. Checks that could not be completed are listed (\`unknown\` in JSON) and do not affect the exit code.`,
  flags: { inventory: { value: 'FILE', help: 'the inventory to check' }, ...recordFlag },
  positionals: { min: 0, max: 1 },
  async run({ positionals, flags, terminal, environment }) {
    const file = inventoryFile(flags.text('inventory'), environment)
    const { seeInventory } = await import('../files/current-inventory.ts')
    const seen = await seeInventory(file, { flags, environment })
    const { inventory } = seen
    const keptChanges = 'unknown' in seen ? null : seen.pending.length
    if ('unknown' in seen)
      terminal.err(
        `Checking the files only. Could not determine which changes runs have made. ${seen.unknown}`,
      )
    else if (keptChanges !== 0)
      terminal.err(
        `Recorded changes missing from the files (included in this check): ${keptChanges}. Run \`quorate inventory diff\` to see them.`,
      )
    const clusters = chosen(inventory, positionals[0])
    if ('current' in seen && seen.current) {
      const pending = seen.pending.filter(({ cluster }) => clusters.includes(cluster))
      await reportDoubts({ ...seen.current, pending }, terminal, { onlyContradicted: true })
    }
    const { checkOwnKind } = await import('../../activities/custom/check-kind.ts')
    const { createEnvironment, pluginOf } = await import('../../activities/environment.ts')
    const { unrecorded } = await import('../../activities/engine/action/record.ts')
    const { withRedaction } = await import('../../activities/common/redact/leaving.ts')
    const checkOf = (name: string) => pluginOf(inventory.clusters[name])?.checkInventory
    const actionEnvironment = createEnvironment({
      loadInventory: () => Promise.resolve(inventory),
      record: unrecorded,
      ...(!clusters.every(checkOf) && { kinds: await loadKinds(environment) }),
    })
    return closeAfter(actionEnvironment, async () => {
      const check = (name: string) => (checkOf(name) ?? checkOwnKind)(actionEnvironment, name)
      const checked = await withRedaction(() =>
        checkAll(clusters, { noun: 'clusters', say: terminal.err }, check),
      )
      const differences = checked.flatMap((one) => one.differences)
      const routes = checked.flatMap((one) => one.routes ?? [])
      const unknown = checked.flatMap((one) => one.unknown)
      if (flags.on('json'))
        terminal.out(
          JSON.stringify({ inventory: file, clusters, differences, unknown, routes, keptChanges }, null, 2),
        )
      else {
        for (const line of checked.flatMap(({ notes = [] }) => notes)) terminal.out(line)
        for (const line of unknown) terminal.out(`Not checked: ${line}`)
        const caveat = unknown.length > 0 ? ' Some checks could not be completed.' : ''
        if (differences.length === 0)
          terminal.out(`${clusters.join(', ')}: no differences from ${file}.${caveat}`)
        for (const text of differences.map(differenceText))
          for (const line of wrapped(text, terminal.size().columns)) terminal.out(line)
      }
      if (differences.length > 0 && !hasRecord({ flags, environment }))
        terminal.err(
          'No audit log is configured. If workers store changes to this inventory in one, set QUORATE_AUDIT.',
        )
      return differences.length === 0 ? exitCodes.done : exitCodes.failed
    })
  },
}

/** Returns the given cluster, or all clusters if none is given. */
function chosen({ clusters }: Inventory, name: string | undefined): readonly string[] {
  if (name === undefined) return Object.keys(clusters)
  if (clusters[name] === undefined) throw unknownName('cluster', name, Object.keys(clusters))
  return [name]
}

async function loadKinds(environment: NodeJS.ProcessEnv) {
  const { catalogue } = await import('../../activities/catalogue.ts')
  const { serveOwn } = await import('../../worker/runbooks/serve-own.ts')
  const own = serveOwn(actionDirectories(environment), catalogue)
  return () => own().kinds
}
