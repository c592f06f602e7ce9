import { readFileSync } from 'node:fs'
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

/** Returns an inventory that refers to copies of its keys, and those copies, by their paths in the installation. */
export async function copyInventory(
  file: string,
  say: (line: string) => void,
): Promise<ReadonlyMap<string, Buffer>> {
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
      `The worker can write only below ${localWorkDir}, which replaces ${workDir} for ${name}. Move any backups on ${name} there, and keep its binaries below /opt or /usr.`,
    )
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
  return files.set('inventory.yaml', Buffer.from(document.toString({ lineWidth: 0 })))
}
