import { existsSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, dirname, resolve } from 'node:path'
import { isPair, parseDocument, visit } from 'yaml'
import { orElse } from '../../dsl/util/attempt.ts'
import { loadInventoryFiles } from '../../worker/inventory/inventory.ts'
import { UsageError } from '../command.ts'
import { installRoot } from '../settings.ts'
import { isHidden } from './machine.ts'

const fileKeys =
  /^(defaults|hosts \S+) ssh (identity|knownHosts|config)$|^clusters \S+ (tls (ca|cert|key)|backup identity)$/

const localWorkDir = '/var/lib/quorate-worker/work'

/**
 * Returns `files`: an inventory that refers to copies of its keys, and those copies, by their paths in the installation.
 * If the worker runs on this machine, `binaries` has the etcd binaries that it could not see, by their new paths.
 */
export async function copyInventory(file: string, isOnThisMachine: boolean, say: (line: string) => void) {
  const { isDirectory, texts, inventory } = await loadInventoryFiles(file)
  if (isDirectory)
    throw new UsageError(
      '--inventory must be one file. You can change QUORATE_INVENTORY to a directory afterwards.',
    )
  const document = parseDocument(texts[0]?.text ?? '', { merge: true })
  const hosts = Object.values(inventory.hosts)
  const absolute = (path: string) => resolve(dirname(file), path.replace(/^~(?=\/)/, homedir()))
  // The worker has another home directory.
  for (const [key, path] of [
    ['identity', '~/.ssh/id_ed25519'],
    ['knownHosts', '~/.ssh/known_hosts'],
  ] as const)
    if (
      !document.hasIn(['defaults', 'ssh', key]) &&
      hosts.some(({ ssh }) => !ssh.openssh && !ssh.without && ssh[key] === absolute(path))
    )
      document.setIn(['defaults', 'ssh', key], document.createNode(path))
  if (hosts.some(({ ssh }) => ssh.openssh))
    say(`Put the files that your SSH configuration names in ${installRoot}/worker, and correct its paths.`)
  for (const { name, workDir } of hosts.filter(({ ssh }) => ssh.without === 'local')) {
    document.setIn(['hosts', name, 'workDir'], localWorkDir)
    say(
      `The worker can write only below ${localWorkDir}, which replaces ${workDir} for ${name}. Move any backups on ${name} there.`,
    )
  }
  const binaries = new Map<string, string>()
  for (const { name, managed, etcd } of Object.values(inventory.clusters)) {
    const host = managed?.workHost ?? ''
    const { binDir = '', cachedBinDir = binDir } = etcd[host] ?? {}
    if (inventory.hosts[host]?.ssh.without !== 'local' || !isHidden(cachedBinDir)) continue
    const from = [binDir, cachedBinDir].find((directory) => existsSync(`${directory}/etcd`))
    if (!isOnThisMachine || from === undefined) {
      say(
        `The worker cannot see ${binDir}, so backups of ${name} will fail. Put its etcd binaries below /opt, and change etcd.binDir.`,
      )
      continue
    }
    const to = `/usr/local/lib/quorate-etcd/clusters/${name}`
    for (const program of ['etcd', 'etcdctl', 'etcdutl'])
      if (existsSync(`${from}/${program}`)) binaries.set(`${to}/${program}`, `${from}/${program}`)
    const ofHost = ['hosts', host, 'etcd', 'binDir']
    document.setIn(document.hasIn(ofHost) ? ofHost : ['clusters', name, 'etcd', 'binDir'], to)
  }
  const files = new Map<string, Buffer>()
  const copy = (path: string): string => {
    const content = orElse(() => readFileSync(absolute(path)))
    if (!content)
      throw new UsageError(
        `The inventory needs ${absolute(path)}, which cannot be read. A service has no SSH agent.`,
      )
    const [name = `worker/${files.size + 1}-${basename(path).replace(/[^\w.-]/g, '_')}`] =
      [...files].find(([, other]) => other.equals(content)) ?? []
    files.set(name, content)
    return `${installRoot}/${name}`
  }
  visit(document, {
    Scalar(place, node, parents) {
      if (place === 'key' || typeof node.value !== 'string') return
      const keys = parents.flatMap((parent) => (isPair(parent) ? String(parent.key) : [])).join(' ')
      if (node.value.startsWith('file:')) node.value = `file:${copy(node.value.slice('file:'.length))}`
      else if (fileKeys.test(keys)) node.value = copy(node.value)
      else if (/^clusters \S+ binaries$/.test(keys)) {
        const path = absolute(node.value)
        if (isHidden(path))
          say(`The worker cannot see ${path}. Before an upgrade, move it below /opt and change "binaries".`)
        node.value = path
      }
    },
  })
  files.set('inventory.yaml', Buffer.from(document.toString({ lineWidth: 0 })))
  return { files, binaries }
}
