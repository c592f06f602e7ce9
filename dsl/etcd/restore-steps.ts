/**
 * The steps that a person follows to restore an exported snapshot. Before a step erases or replaces data, an earlier one
 * names and saves that data. Saved copies are named after the export, and a repeated step never overwrites one.
 */

export interface ExportedFiles {
  /** The name of the snapshot file, which is unique to the export and needs no quoting. */
  readonly file: string
  /** The name of the file with the server token, or "". */
  readonly tokenFile: string
  /** The etcd data directories of the members, as far as they are known. */
  readonly dataDirs: readonly string[]
}

const tagOf = ({ file }: ExportedFiles): string => file.replace(/\.db$/, '')

/** Returns the `--data-dir` of k3s or RKE2, if all servers have the same one and it needs no quoting. */
function sharedRoot({ dataDirs }: ExportedFiles): string | undefined {
  const roots = new Set(dataDirs.map((path) => /^([\w./-]+)\/server\/db\/etcd$/.exec(path)?.[1]))
  return roots.size === 1 ? [...roots][0] : undefined
}

/**
 * Sources: https://docs.k3s.io/cli/etcd-snapshot and https://docs.rke2.io/datastore/backup_restore, "Snapshot Restore
 * Steps". RKE2 runs the server code of k3s, where:
 *
 * - `run` in pkg/cli/server/server.go refuses a reset while a server URL is set. It looks for the token in `--token`,
 *   its variable or `server/token`, but not in `--token-file`.
 * - `Parse` in pkg/configfilearg/parser.go lets a flag override the configuration file, so `--server=` clears the URL.
 * - `Start` in pkg/etcd/etcd.go creates an empty cluster on a server that has neither data nor a server URL.
 *
 * Stopping RKE2 leaves its etcd pod running (rancher/rke2#963). rke2-killall.sh would end it, but until commit abfac1fb
 * (October 2024) it also deleted the contents of every volume that it failed to unmount.
 */
export function rancherSteps(name: 'k3s' | 'rke2', unit: string, files: ExportedFiles): readonly string[] {
  const { file, tokenFile } = files
  const known = sharedRoot(files)
  const root = known ?? 'DATA_DIR'
  const [server, aside] = [`${root}/server`, `before-${tagOf(files)}`]
  const variable = `${name.toUpperCase()}_TOKEN`
  const token = tokenFile && `${variable}="$(cat /root/${tokenFile})" `
  const endPod = `; pkill -f '^[^ ]*etcd --config-file=${server}/db/etcd/config$'`
  return [
    `Choose one server as the first, and copy ${[file, tokenFile].filter(Boolean).join(' and ')} to its /root.`,
    ...(known ? [] : [`DATA_DIR is a server's data-dir setting, by default /var/lib/rancher/${name}.`]),
    tokenFile
      ? `If a server's configuration has a token, it must be the one in ${tokenFile}.`
      : `If the first server is newly installed, export the original server token there as ${variable}. A token in its configuration must be the same.`,
    `On every server: systemctl stop ${unit}${name === 'rke2' ? endPod : ''}`,
    `The restore replaces the database, certificates and credentials. Save them on every server that has them: mkdir -m 700 ${root}/${aside} && cp -a ${server} ${root}/${aside}/`,
    `On the first server, adding any other flags of its unit: ${token}${name} server --cluster-reset --cluster-reset-restore-path=/root/${file} --data-dir=${root} --server= --etcd-s3=false`,
    `On the first server: systemctl start ${unit}`,
    'On the other servers, set "server" in the configuration to the URL of the first, and give them the token. Without that URL, a server starts an empty cluster of its own.',
    `On the other servers, one at a time: { [ ! -e ${server}/db ] || mv -T ${server}/db ${server}/db.${aside}; } && systemctl start ${unit}`,
  ]
}

/**
 * Sources: "Disaster Recovery" and "What's New in Talos 1.14" in the Talos documentation. In Talos 1.14, `Reset` and
 * `Bootstrap` in internal/app/machined/internal/server/v1alpha1/v1alpha1_server.go: a bootstrap needs an empty
 * /var/lib/etcd, and only a volume with a block device of its own can be wiped alone. EPHEMERAL is mounted at /var.
 */
export function talosSteps(files: ExportedFiles): readonly string[] {
  const save = (path: string, what: string) =>
    `(umask 077; set -C; talosctl -n NODE copy ${path} - >NODE-${what}-before-${tagOf(files)}.tar.gz)`
  const wipe = (label: string) =>
    `talosctl -n NODE reset --graceful=false --reboot --system-labels-to-wipe=${label}`
  return [
    'Talos restores only to control plane nodes without etcd data. To erase nothing, shut the old nodes down for good, keep their disks, create new nodes with the same machine configuration, and continue at "Wait".',
    `To reuse the nodes, first save the etcd data of each, which has the writes that the restore undoes: ${save('/var/lib/etcd', 'etcd')}`,
    'Check where each node keeps that data: talosctl -n NODE get volumestatus ETCD',
    `If the type is partition (possible from Talos 1.14), erase only the etcd data: ${wipe('ETCD')}`,
    `Otherwise, Talos can only erase the whole EPHEMERAL partition, which is /var. That includes the node's local volumes (hostPath, local-path, OpenEBS, Longhorn, /var/lib/rook), and no etcd backup has them. Stop the applications that write there, and save it: ${save('/var', 'var')}`,
    `Only if that reported no error, and \`tar -tzf\` lists the files of every volume in the archive, erase /var with those volumes: ${wipe('EPHEMERAL')}`,
    'Wait until `talosctl -n NODE service etcd` shows the state Preparing on all control plane nodes.',
    `For one node: talosctl -n NODE bootstrap --recover-from=./${files.file}`,
    'If you erased /var, copy the volumes back from the archives, through a pod that mounts them, before their applications use them.',
  ]
}

/**
 * Source: https://etcd.io/docs/v3.6/op-guide/recovery/. The cluster ID is derived from the peer URLs and the token, and
 * a restore starts the raft term again. Patroni rejects a lower term unless the ID has changed
 * (`_check_cluster_raft_term` in patroni/dcs/etcd.py).
 */
export function etcdutlSteps(files: ExportedFiles): readonly string[] {
  const token = `quorate-${tagOf(files)}`
  return [
    'Stop all members, and copy the data directory or volume of each. They have the writes that the restore undoes, and a restore procedure may delete them.',
    `Pass ${files.file} to the restore procedure of the managing program, with the new initial cluster token ${token}. If the cluster ID stays the same, clients such as Patroni reject the cluster until they are restarted.`,
    `If it has no procedure, move each member's data directory aside, and likewise a separate wal-dir: mv -T DIRECTORY DIRECTORY.before-${tagOf(files)}`,
    `Then run this for each member, as the user that runs etcd, adding any --wal-dir: etcdutl snapshot restore ${files.file} --name NAME --data-dir DIRECTORY --initial-cluster NAME=PEER_URL,… --initial-advertise-peer-urls PEER_URL --initial-cluster-token ${token}`,
    'Start all members.',
  ]
}
