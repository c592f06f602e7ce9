import { relative, resolve } from 'node:path'
import type { OpenDiscovery } from '../../activities/etcd/discover/discover.ts'
import type { UnknownHostKeyError } from '../../activities/host/ssh/ssh2-login.ts'
import type { FoundInventory } from '../../dsl/inventory/found-inventory.ts'
import { mapValues } from '../../dsl/util/json.ts'
import type { Command, Invocation } from '../command.ts'
import { type ExitCode, exitCodes } from '../exit-codes.ts'
import type { FoundCertificate } from '../files/copied-certificate.ts'
import type { PresentInventory } from '../files/discovered-inventory.ts'
import { setting } from '../setting.ts'
import type { askToConfirm } from '../view/question.ts'

export const inventoryDiscover: Command = {
  name: 'inventory discover',
  usage: 'HOST … [--inventory FILE] [--cluster NAME] [--yes]',
  summary: 'discover etcd on hosts and write an inventory for the whole cluster',
  details: `HOST is [USER@]ADDRESS[:PORT], a name from your SSH configuration, or a host in the inventory. USER also applies to the hosts
that follow. One host per cluster is enough, because the others are found through the member list. Hosts without etcd become spares.

Nothing is changed on the hosts. The command shows each value with its source and asks before writing. The rest of
the inventory is preserved. Without a terminal, it writes only if you pass --yes.`,
  flags: {
    inventory: {
      type: 'string',
      value: 'FILE',
      help: 'the inventory to write (default: QUORATE_INVENTORY, or inventory.yaml if unset)',
    },
    cluster: { type: 'string', short: 'c', value: 'NAME', help: 'the name of a new cluster' },
    identity: { type: 'string', value: 'FILE', help: 'the private key for SSH' },
    passphrase: { type: 'string', value: 'REF', help: 'the passphrase of the key: env:NAME or file:PATH' },
    'sudo-password': { type: 'string', value: 'REF', help: 'the password for sudo: env:NAME or file:PATH' },
    'ssh-config': { type: 'string', value: 'FILE', help: 'use this file instead of your SSH configuration' },
    'known-hosts': { type: 'string', value: 'FILE', help: 'the known_hosts file for SSH' },
    yes: {
      type: 'boolean',
      help: 'write without asking, and copy a client certificate; never accepts an unknown host key',
    },
  },
  positionals: { min: 1, max: Infinity },
  async run(invocation) {
    const { positionals, flags, terminal, environment } = invocation
    // Do not fall back to the inventory of a running `quorate up`, which belongs to the lab.
    const file = resolve(
      flags.text('inventory') ?? setting(environment, 'QUORATE_INVENTORY') ?? 'inventory.yaml',
    )
    const { readPresentInventory } = await import('../files/discovered-inventory.ts')
    const { discover } = await import('../../activities/etcd/discover/discover.ts')
    const { withoutSecrets } = await import('../../activities/common/redact/leaving.ts')
    const { ensureKnownHosts } = await import('../files/known-hosts-file.ts')
    const { sshGiven } = await import('../files/ssh-given.ts')
    const present = await readPresentInventory(file)
    const { ssh, shown } = sshGiven(flags, file, present.content)
    const discovery = await discover({
      hosts: positionals,
      inventory: present.inventory,
      ssh,
      shown,
      cluster: flags.text('cluster'),
      trust: { ensureFile: ensureKnownHosts, confirm: (unknown) => trusts(invocation, unknown) },
      onProgress: (line) => terminal.err(line),
    }).catch((error: unknown) => {
      throw withoutSecrets(error)
    })
    try {
      return await conclude(invocation, present, discovery)
    } finally {
      await discovery.close()
    }
  },
}

/** Whether to prompt before writing, write without prompting, or only show the result. */
type Mode = 'ask' | 'yes' | 'show'

function modeOf({ terminal, flags }: Invocation): Mode {
  if (flags.on('yes')) return 'yes'
  return terminal.keys === undefined || flags.on('json') ? 'show' : 'ask'
}

/** Asks the user to confirm an unknown host key. Only a human can verify a fingerprint, so --yes does not apply. */
async function trusts({ terminal, flags }: Invocation, unknown: UnknownHostKeyError): Promise<boolean> {
  if (terminal.keys === undefined || flags.on('json')) return false
  const { fingerprint } = await import('../../activities/host/ssh/known-hosts.ts')
  const { describeHost } = await import('../../activities/host/ssh/ssh-words.ts')
  const { addHostKey } = await import('../files/known-hosts-file.ts')
  const shown = `${describeHost(unknown.host)} is not a known host. Its key fingerprint is ${fingerprint(unknown.key)}.`
  if (!(await asks(terminal, `${shown}\nIs this the correct host key?`))) return false
  await addHostKey(unknown)
  return true
}

/** Shows what was discovered, and writes it if confirmed. */
async function conclude(
  invocation: Invocation,
  present: PresentInventory,
  discovery: OpenDiscovery,
): Promise<ExitCode> {
  const { terminal, flags } = invocation
  const { showChange, showDiscovery, showEnd } = await import('../view/view-discovery.ts')
  const [mode, isJson] = [modeOf(invocation), flags.on('json')]
  if (!isJson) showDiscovery(terminal, discovery)
  const planned = await planOf(invocation, mode, present, discovery)
  const file = relative('.', present.file)
  if (!isJson && planned.differs) showChange(terminal, file, present.text, planned.text)
  const isAgreed =
    mode === 'yes' || (mode === 'ask' && planned.differs && (await asks(terminal, `Write ${file}?`)))
  const written = planned.differs && isAgreed
  if (written) await write(present, planned, discovery)
  if (isJson) terminal.out(JSON.stringify(jsonOf(present, planned, discovery, written), null, 2))
  else
    showEnd(terminal, {
      file,
      differs: planned.differs,
      written,
      mode,
      clusters: Object.keys(planned.found.clusters),
    })
  return exitCodes.done
}

/** The new inventory text and the values it contains. */
interface Planned {
  readonly found: FoundInventory
  readonly certificates: readonly FoundCertificate[]
  readonly text: string
  /** False if the inventory is already up to date. */
  readonly differs: boolean
}

async function planOf(
  invocation: Invocation,
  mode: Mode,
  present: PresentInventory,
  discovery: OpenDiscovery,
): Promise<Planned> {
  const { ActionError } = await import('../../activities/common/failure.ts')
  const { discoveredText } = await import('../files/discovered-inventory.ts')
  if (discovery.obstacle !== '') throw new ActionError(`${discovery.obstacle} Nothing was written.`)
  const certificates = await chosenCertificates(invocation, mode, present, discovery)
  const found = withTls(discovery.found, certificates)
  const text = discoveredText(present, found)
  return { found, certificates, text, differs: text !== present.text }
}

async function write(
  present: PresentInventory,
  { certificates, text }: Planned,
  { read }: OpenDiscovery,
): Promise<void> {
  const { copyCertificate } = await import('../files/copied-certificate.ts')
  const { writeInventory } = await import('../files/discovered-inventory.ts')
  for (const certificate of certificates) await copyCertificate(present.file, certificate, read)
  await writeInventory(present, text)
}

const jsonOf = (
  { file }: PresentInventory,
  { found, certificates, text, differs }: Planned,
  { values, remarks }: OpenDiscovery,
  written: boolean,
) => ({
  inventory: file,
  differs,
  written,
  found,
  values,
  remarks,
  certificates: certificates.map(({ cluster, tls, host, ca, own }) => ({
    cluster,
    host,
    ca,
    ...(own && { cert: own.cert, key: own.key }),
    to: tls,
  })),
  text,
})

/** Chooses a client certificate for each cluster that uses TLS but has no certificate in the inventory. */
async function chosenCertificates(
  { terminal }: Invocation,
  mode: Mode,
  { inventory }: PresentInventory,
  { certificates }: OpenDiscovery,
): Promise<readonly FoundCertificate[]> {
  const { copyQuestion, filesBeside } = await import('../files/copied-certificate.ts')
  const chosen: FoundCertificate[] = []
  for (const [cluster, certificate] of Object.entries(certificates)) {
    if (inventory.clusters[cluster]?.tls !== undefined) continue
    const found = { ...certificate, cluster, tls: filesBeside(cluster, certificate) }
    if (mode !== 'ask' || (await asks(terminal, `\n${copyQuestion(found)}`))) chosen.push(found)
  }
  return chosen
}

const withTls = (found: FoundInventory, certificates: readonly FoundCertificate[]): FoundInventory => ({
  ...found,
  clusters: mapValues(found.clusters, (cluster, name) => {
    const own = certificates.find((each) => each.cluster === name)
    return own === undefined ? cluster : { ...cluster, tls: own.tls }
  }),
})

/** Imports the prompt lazily, because its keyboard handling also loads the run view. */
const asks = async (...question: Parameters<typeof askToConfirm>): Promise<boolean> =>
  (await import('../view/question.ts')).askToConfirm(...question)
