import { relative } from 'node:path'
import type { OpenDiscovery } from '../../activities/etcd/diagnosis/discover/discover.ts'
import type { UnknownHostKeyError } from '../../activities/host/ssh/ssh2-login.ts'
import { closeAfter } from '../../dsl/util/attempt.ts'
import type { FoundInventory } from '../../activities/etcd/diagnosis/discover/found-inventory.ts'
import { defined, mapValues, type Values } from '../../dsl/util/json.ts'
import { type Command, exitCodes, type Invocation, UsageError } from '../command.ts'
import type { FoundCertificate } from './copied-certificate.ts'
import type { PresentInventory } from './discovered-inventory.ts'
import type { askToConfirm } from '../view/question.ts'
import { ownInventory } from '../files/inventory-file.ts'

export const inventoryDiscover: Command = {
  name: 'inventory discover',
  usage: 'HOST … | URL … [--inventory FILE] [--cluster NAME] [--yes]',
  summary: 'discover etcd on hosts or at an endpoint, and write an inventory for the whole cluster',
  details: `HOST is [USER@]ADDRESS[:PORT], a name from your SSH configuration, or a host in the inventory. USER also applies to the hosts
that follow. One host per cluster is enough, because the others are found through the member list. Hosts without etcd become spares.

URL is an endpoint of a cluster that another program manages, such as https://10.0.0.1:2379. It needs no SSH. For such a cluster,
the command downloads the etcd binaries if this machine lacks them. See \`quorate docs managed\`.

Nothing is changed on the hosts. The command shows each value with its source and asks before writing. The rest of
the inventory is preserved. Without a terminal, it writes only if you pass --yes. A cluster without a \`backup\` section gets
a continuous backup to two of its hosts, or to its work host.

It then connects with the inventory and lists what is still missing (\`verified\` in JSON). Exits with code 1 if a cluster
rejects the inventory's certificate or login. Other differences do not affect the exit code.`,
  flags: {
    inventory: {
      value: 'FILE',
      help: 'the inventory to write (default: QUORATE_INVENTORY, or inventory.yaml if unset)',
    },
    cluster: { short: 'c', value: 'NAME', help: 'the name of a new cluster' },
    identity: { value: 'FILE', help: 'the private key for SSH' },
    passphrase: { value: 'REF', help: 'the passphrase of the key: env:NAME or file:PATH' },
    'sudo-password': { value: 'REF', help: 'the password for sudo: env:NAME or file:PATH' },
    'etcd-password': { value: 'REF', help: "the password for etcd's authentication: env:NAME or file:PATH" },
    'etcd-user': { value: 'NAME', help: 'the user of that password, up to 256 characters (default: root)' },
    'ssh-config': { value: 'FILE', help: 'use this file instead of your SSH configuration' },
    'known-hosts': { value: 'FILE', help: 'the known_hosts file for SSH' },
    cacert: { value: 'FILE', help: "for a URL: the CA of the members' certificates" },
    cert: { value: 'FILE', help: 'for a URL: the client certificate' },
    key: { value: 'FILE', help: 'for a URL: the key of that certificate' },
    'load-balanced': { help: 'use only the given URL, which leads to any member' },
    'managed-by': { value: 'NAME', help: 'the program that manages etcd: k3s, rke2, talos or other' },
    'work-host': {
      value: 'HOST',
      help: "for a managed cluster: the host that runs etcd's binaries (default: the worker's machine)",
    },
    yes: {
      help: "write without asking, and copy a client certificate, or a member's own if there is none; never accepts an unknown host key",
    },
  },
  positionals: { min: 1, max: Infinity },
  async run(invocation) {
    const { positionals, flags, terminal, environment } = invocation
    const file = ownInventory(flags.text('inventory'), environment)
    const { readPresentInventory } = await import('./discovered-inventory.ts')
    const { discover } = await import('../../activities/etcd/diagnosis/discover/discover.ts')
    const { withoutSecrets } = await import('../../activities/common/redact/leaving.ts')
    const { ensureKnownHosts } = await import('./known-hosts-file.ts')
    const { sshGiven } = await import('./ssh-given.ts')
    const { authGiven } = await import('./auth-given.ts')
    const present = await readPresentInventory(file)
    const { ssh, shown } = sshGiven(flags, file, present.content)
    const auth = authGiven(flags, shown)
    const { discoverGivenEndpoints } = await import('./endpoints-given.ts')
    const discovering = positionals.some((word) => word.includes('://'))
      ? discoverGivenEndpoints(invocation, present, shown)
      : discover({
          hosts: positionals,
          inventory: present.inventory,
          ssh,
          shown,
          cluster: flags.text('cluster'),
          trust: { ensureFile: ensureKnownHosts, confirm: (unknown) => trusts(invocation, unknown) },
          onProgress: (line) => terminal.err(line),
        })
    const discovery = await discovering.catch((error: unknown) => {
      throw withoutSecrets(error)
    })
    return closeAfter(discovery, () => conclude(invocation, present, discovery, auth))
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
  const { hostKeyFingerprint } = await import('../../activities/host/ssh/known-hosts.ts')
  const { describeHost } = await import('../../activities/host/ssh/ssh-words.ts')
  const { addHostKey } = await import('./known-hosts-file.ts')
  const shown = `${describeHost(unknown.host)} is not a known host. Its key fingerprint is ${hostKeyFingerprint(unknown.key)}.`
  if (!(await asks(terminal, `${shown}\nIs this the correct host key?`))) return false
  await addHostKey(unknown)
  return true
}

/** Shows what was discovered, writes it if confirmed, and verifies it. Returns the exit code. */
async function conclude(
  invocation: Invocation,
  present: PresentInventory,
  discovery: OpenDiscovery,
  auth: Values | undefined,
) {
  const { terminal, flags } = invocation
  const { ActionError } = await import('../../activities/common/failure.ts')
  const { copyCertificate } = await import('./copied-certificate.ts')
  const { discoveredText, writeInventory } = await import('./discovered-inventory.ts')
  const { showChange, showDiscovery, showEnd } = await import('./view-discovery.ts')
  const { verifyInventory } = await import('./verify-inventory.ts')
  const { provideBinaries, withWorkHost } = await import('./work-host.ts')
  const [mode, isJson] = [modeOf(invocation), flags.on('json')]
  if (!isJson) showDiscovery(terminal, discovery)
  if (discovery.obstacle !== '') throw new ActionError(`${discovery.obstacle} Nothing was written.`)
  const clusters = Object.keys(discovery.found.clusters)
  if (auth && clusters.length > 1)
    throw new UsageError(
      `--etcd-password applies to one cluster, but ${clusters.length} were found. Omit it, and set \`auth\` for each cluster in the inventory.`,
    )

  const chosen = await chosenCertificates(invocation, mode, present, discovery)
  const found = withWorkHost(withCredentials(discovery.found, chosen, auth), present, invocation)
  const { text, notes: backups } = discoveredText(present, found)
  const differs = text !== present.text
  const file = relative('.', present.file)
  if (!isJson && differs) showChange(terminal, file, present.text, text)

  const written = differs && (mode === 'yes' || (mode === 'ask' && (await asks(terminal, `Write ${file}?`))))
  if (written) {
    for (const certificate of chosen) await copyCertificate(present.file, certificate, discovery.read)
    await writeInventory(present, text)
  }
  if (written || (!differs && mode === 'yes'))
    for (const name of clusters) await provideBinaries(present.file, name, (line) => terminal.err(line))
  const verified = written || !differs ? await verifyInventory(present.file, clusters) : []
  const { values, remarks } = discovery
  const certificates = chosen.map(certificateJson)
  const json = { inventory: present.file, differs, written, found, values, remarks, certificates, text }
  if (isJson) terminal.out(JSON.stringify({ ...json, backups, verified }, null, 2))
  else showEnd(terminal, { file, differs, written, mode, backups, verified })
  return verified.some(({ access }) => access.is === 'no') ? exitCodes.failed : exitCodes.done
}

const certificateJson = ({ cluster, tls, host, ca, own }: FoundCertificate) => ({
  cluster,
  host,
  ca,
  ...(own && { cert: own.cert, key: own.key }),
  to: tls,
})

/** Chooses a client certificate for each cluster that uses TLS but has no certificate in the inventory. */
async function chosenCertificates(
  { terminal }: Invocation,
  mode: Mode,
  { inventory }: PresentInventory,
  { certificates }: OpenDiscovery,
): Promise<readonly FoundCertificate[]> {
  const { copyQuestion, filesBeside } = await import('./copied-certificate.ts')
  const chosen: FoundCertificate[] = []
  for (const [cluster, certificate] of Object.entries(certificates)) {
    const tls = inventory.clusters[cluster]?.tls
    if (tls && (tls.cert !== undefined || certificate.own === undefined)) continue
    const found = { ...certificate, cluster, tls: filesBeside(cluster, certificate) }
    if (mode !== 'ask' || (await asks(terminal, `\n${copyQuestion(found)}`))) chosen.push(found)
  }
  return chosen
}

const withCredentials = (
  found: FoundInventory,
  certificates: readonly FoundCertificate[],
  auth: Values | undefined,
): FoundInventory => ({
  ...found,
  clusters: mapValues(found.clusters, (cluster, name) => {
    const own = certificates.find((each) => each.cluster === name)
    return { ...cluster, ...defined({ tls: own?.tls, auth }) }
  }),
})

/** Imports the prompt lazily, because its keyboard handling also loads the run view. */
const asks = async (...question: Parameters<typeof askToConfirm>): Promise<boolean> =>
  (await import('../view/question.ts')).askToConfirm(...question)
