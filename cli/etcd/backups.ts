import { bytesText } from '../../dsl/util/duration.ts'
import { workerState } from '../stack/local-place.ts'
import { type Command, unknownName, exitCodes } from '../command.ts'
import { inventoryFile } from '../files/inventory-file.ts'
import { recordFlag } from '../record.ts'
import { availableWidth, table } from '../view/table.ts'
import { alignedLine, plainLine } from '../view/terminal.ts'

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
    )
    const rows = clusters.flatMap(({ cluster, backups: all }) =>
      all.map(({ takenAt, revision, sizeBytes, state, ownership, host, path }) => [
        cluster,
        takenAt.replace(/\.\d+Z$/, 'Z'),
        String(revision),
        bytesText(sizeBytes),
        ownership === 'own'
          ? state
          : `${state}, ${ownership === 'abandoned' ? ownership : `${ownership} lineage`}`,
        host,
        path,
      ]),
    )
    const head = ['CLUSTER', 'TAKEN', 'REVISION', 'SIZE', 'STATE', 'DEST', 'PATH']
    const problems = clusters.flatMap(({ backups: all, unknown, latest }) => [
      ...all.flatMap(({ why }) => (why === '' ? [] : `Broken backup: ${why}.`)),
      ...unknown,
      ...(latest?.problems ?? []),
    ])
    const isFaulty = clusters.some(({ verdict }) => verdict.problems.some(({ code }) => faults.has(code)))
    if (flags.on('json')) terminal.out(JSON.stringify({ clusters }, null, 2))
    else {
      terminal.out(
        rows.length > 0
          ? table(head, rows, availableWidth(terminal))
          : problems.length > 0
            ? 'No backups could be listed.'
            : 'No backups found.',
      )
      const { furtherProblems } = await import('../../views/backup-verdict.ts')
      const { timelineLines } = await import('../../views/timelines.ts')
      for (const { cluster, latest, timelines, stopped } of clusters) {
        for (const { host, path, revision, takenAt } of stopped)
          terminal.out(
            plainLine(
              `${cluster} was stopped at revision ${revision} (${takenAt}). To restore that state, name ${path} on ${host}.`,
            ),
          )
        if (latest || timelines.length > 1)
          for (const line of ['', ...timelineLines(cluster, timelines)]) terminal.out(alignedLine(line))
        if (!latest) continue
        const timeline = timelines.length > 1 ? `, timeline ${latest.timeline}` : ''
        terminal.out(
          plainLine(`${cluster}${timeline}: ${continuousText(latest.wholeUntil, latest.revision)}`),
        )
      }
      for (const problem of new Set(problems)) terminal.err(plainLine(problem))
      for (const { cluster, verdict } of clusters) {
        const others = furtherProblems(verdict).filter(({ code }) => code !== 'backup-damaged')
        for (const line of [
          '',
          `Could ${cluster} be recovered from its backups? ${verdict.summary}`,
          ...others.map(({ message }) => `  ${message}`),
        ])
          terminal.out(plainLine(line))
      }
    }
    return problems.length === 0 && !isFaulty ? exitCodes.done : exitCodes.failed
  },
}

const faults = new Set(['backup-missing', 'backup-gap', 'backup-drill-failed'])

const continuousText = (wholeUntil: string, revision: number): string =>
  wholeUntil === ''
    ? 'the continuous backup contains nothing newer than the latest snapshot. If that snapshot is more than a minute old, the cluster is down or the backup is not working: run etcd-inspect.'
    : `the continuous backup is complete up to ${wholeUntil} (revision ${revision}).`
