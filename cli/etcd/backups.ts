import { workerState } from '../stack/local-place.ts'
import { type Command, unknownName } from '../command.ts'
import { inventoryFile } from '../files/inventory-file.ts'
import { recordFlag } from '../record.ts'

export const backups: Command = {
  name: 'backups',
  usage: '[CLUSTER] [--verify] [--inventory FILE]',
  summary: 'say whether a cluster could be recovered, and list its backups',
  details: `Reads the inventory the same way as \`quorate inventory check\`, and queries the hosts and buckets from this machine. It
needs no worker, and writes only what it finds out about damage. For a restore, pass DEST (the backup destination) as snapshotHost and PATH as snapshotPath. Exits with code 1
if a destination is unreachable or a backup is broken.`,
  flags: {
    cluster: { short: 'c', value: 'NAME', help: 'same as CLUSTER' },
    inventory: { value: 'FILE', help: 'the inventory file' },
    verify: { help: 'read every backup and every stored change' },
    save: { value: 'FILE', help: 'save the newest intact backup as FILE, and its manifest as FILE.json' },
    dest: { value: 'DEST', help: 'for --save: the destination to take it from' },
    path: { value: 'PATH', help: 'for --save: the path of another backup' },
    ...recordFlag,
  },
  positionals: { min: 0, max: 1 },
  async run(invocation) {
    const {
      positionals: [first],
      flags,
      terminal,
      environment,
    } = invocation
    const named = first ?? flags.text('cluster')
    const { seeInventory } = await import('../files/current-inventory.ts')
    const file = inventoryFile(flags.text('inventory'), environment)
    const seen = await seeInventory(file, { flags, environment })
    if ('unknown' in seen)
      terminal.err(`Could not determine which inventory changes runs have made. ${seen.unknown}`)
    const names = Object.values(seen.inventory.clusters).flatMap(({ name, kind }) =>
      kind === undefined ? name : [],
    )
    if (named !== undefined && !names.includes(named)) throw unknownName('cluster', named, names)
    const { readBackups } = await import('./read-backups.ts')
    const chosen = named === undefined ? names : [named]
    if (['save', 'dest', 'path'].some((flag) => flags.text(flag) !== undefined))
      return (await import('./save-backup.ts')).saveBackup(seen.inventory, chosen, invocation)
    const clusters = await readBackups(
      seen.inventory,
      chosen,
      flags.on('verify'),
      workerState(file, environment),
      terminal.err,
    )
    return (await import('./view-backups.ts')).printBackups(clusters, invocation)
  },
}
