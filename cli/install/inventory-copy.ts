import { existsSync, fchmodSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, dirname, resolve } from 'node:path'
import { isPair, parse, parseDocument, visit } from 'yaml'
import { encodedLike, readTextSync, whyNotRewritable } from '../../activities/common/text-file.ts'
import { replaceFile } from '../../disk/durable.ts'
import { addBackups } from '../../dsl/inventory/add-backups.ts'
import { mapAt, withValue } from '../../dsl/inventory/cluster-facts.ts'
import { withContent } from '../../dsl/inventory/inventory-content.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import type { Values } from '../../dsl/util/json.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { loadInventory, loadInventoryFiles } from '../../worker/inventory/inventory.ts'
import { UsageError } from '../command.ts'
import { installRoot } from '../settings.ts'
import { isHidden } from './machine.ts'

const fileKeys =
  /^(defaults|hosts \S+) ssh (identity|knownHosts|config)$|^clusters \S+ (tls (ca|cert|key)|backup identity)$/

/** The Helm chart mounts a persistent volume here if the inventory has this path. */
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
  const document = parseDocument(withWritableBackups(file, texts[0]?.text ?? '', inventory, say), {
    merge: true,
  })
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
  const belowOpt = isOnThisMachine ? 'below /opt' : 'below /opt in your image'
  for (const { name, workDir } of hosts.filter(({ ssh }) => ssh.without === 'local')) {
    document.setIn(['hosts', name, 'workDir'], localWorkDir)
    say(
      `The worker can write only below ${localWorkDir}${isOnThisMachine ? '' : ', a persistent volume'}, which replaces ${workDir} for ${name}. Move any backups on ${name} there.`,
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
        `The worker cannot see ${binDir}, so backups of ${name} will fail. Put its etcd binaries ${belowOpt}, and change etcd.binDir.`,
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
          say(`The worker cannot see ${path}. Before an upgrade, move it ${belowOpt} and change "binaries".`)
        node.value = path
      }
    },
  })
  files.set('inventory.yaml', Buffer.from(document.toString({ lineWidth: 0 })))
  return { files, binaries }
}

/** Moves the backup directories on the worker's own machine below `localWorkDir`. */
function withWritableBackups(file: string, text: string, inventory: Inventory, say: (line: string) => void) {
  const written: Values = parse(text, { merge: true })
  let content = written
  for (const { name, managed } of Object.values(inventory.clusters)) {
    const section = ['clusters', name, 'backup']
    const places = Object.keys(mapAt(written, [...section, 'places']))
    for (const path of [section, ...places.map((place) => [...section, 'places', place])]) {
      const { host: named, directory } = mapAt(written, path)
      const on = named ?? (directory === undefined ? undefined : managed?.workHost)
      const host = typeof on === 'string' ? inventory.hosts[on] : undefined
      if (host?.ssh.without !== 'local') continue
      const from = typeof directory === 'string' ? directory : `${host.workDir}/backups`
      if (directory !== undefined && isBelow(from, localWorkDir)) continue
      const to = localWorkDir + (isBelow(from, host.workDir) ? from.slice(host.workDir.length) : from)
      content = withValue(content, [...path, 'directory'], to)
      say(`The installation stores the backups of ${name} on ${host.name} in ${to}.`)
    }
  }
  const edited = content === written ? { text } : withContent(text, content)
  if ('text' in edited) return edited.text
  throw new UsageError(`Set those directories in a copy of ${file}, and pass that: ${edited.message}.`)
}

const isBelow = (path: string, directory: string): boolean => `${path}/`.startsWith(`${directory}/`)

/** Gives the clusters in the installation's inventory a backup destination, if they have none. */
export async function setUpBackups(file: string, say: (line: string) => void): Promise<void> {
  const inventory = await loadInventory(file)
  if (inventory.parts !== undefined) return
  const former = readTextSync(file)
  const { text, notes } = addBackups(former, inventory, Object.keys(inventory.clusters))
  const why = text === former ? undefined : whyNotRewritable(file, former)
  if (why !== undefined) return say(`No backup destination was added. ${why}`)
  const path = realpathSync(file)
  const prepare = (descriptor: number) => fchmodSync(descriptor, statSync(path).mode)
  if (text !== former) replaceFile(path, encodedLike(readFileSync(path), text), { prepare })
  notes.forEach((note) => say(note))
}
