import { readFile } from 'node:fs/promises'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { certificateProblems, expiryOf, isSignedBy } from '../../../host/inspect/judge-certificate.ts'
import { readTextOnHost } from '../../../host/inspect/text-on-host.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { sideOf } from './member-urls.ts'
import { type Named, peersUseTls, renamedPath, tlsPaths, isTlsPath, usesTls } from './model-settings.ts'
import { askScript } from '../../access/host/ask.ts'
import { problemsOf } from '../../../common/problems.ts'
import type { SettingValues } from '../formats/settings-text.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

interface TlsSources {
  readonly to: Named
  readonly own: SettingValues | undefined
  /** An existing member to use as a template. The host must trust the same peers as this member. */
  readonly from: Named
  /** The settings of that member. */
  readonly model: SettingValues
}

/**
 * Returns one message for each problem with the certificates that etcd on a host would use. Their paths come from the
 * host's own configuration, falling back to the template member's. Private keys never leave the host.
 */
export async function checkCertificateFiles(
  cluster: Cluster,
  sources: TlsSources,
  hostNamed: (name: string) => RemoteHost,
): Promise<readonly string[]> {
  const { from, to, model } = sources
  const secured = {
    client: to.layout.scheme === 'https',
    peer: peersUseTls(to.layout, to.layout.scheme === from.layout.scheme ? model : new Map()),
  }
  if (!secured.client && !secured.peer) return []
  const [here, there] = [hostNamed(to.name), hostNamed(from.name)]
  const settings = await readTlsSettings(here, sources)
  const trusted = {
    client: await workersAuthority(cluster),
    peer: await fileAuthority(there, model.get('peer-trusted-ca-file')),
  }
  const check = (side: Side['side']) => {
    const { address } = sideOf(to.layout, `${side}Port`)
    return secured[side]
      ? sideObstacles({ side, host: here, address, settings, authority: trusted[side] })
      : []
  }
  const peerCa = secured.peer ? settings.get('peer-trusted-ca-file') : undefined
  const peerCert = model.get('peer-cert-file')
  const trust = peerCa === undefined || peerCert === undefined ? [] : peerTrust(here, peerCa, there, peerCert)
  return (await Promise.all([check('client'), check('peer'), trust])).flat()
}

/** Checks that the host would trust its peers, using the template member's certificate as a sample. */
async function peerTrust(host: RemoteHost, caFile: string, peer: RemoteHost, certFile: string) {
  const [ca, cert] = await Promise.all([readTextOnHost(host, caFile), readTextOnHost(peer, certFile)])
  if (ca === undefined || cert === undefined || isSignedBy(cert, ca)) return []
  return [
    `${caFile} on ${host.name} does not contain the CA that signed ${certFile} on ${peer.name}, so etcd would reject its peers. Add the peers' CA to that file.`,
  ]
}

/** Returns the certificates that etcd on a host uses, each with the flags that refer to it. */
export async function readCertificates(host: RemoteHost, layout: EtcdLayout, settings: SettingValues) {
  const flags = usesTls(layout, settings) ? tlsPaths.filter((flag) => /(cert|ca)-file$/.test(flag)) : []
  const files = [...new Set(flags.flatMap((flag) => settings.get(flag) || []))].map(async (path) => {
    const pem = (await readTextOnHost(host, path)) ?? ''
    const endMs = expiryOf(pem)
    return endMs === undefined
      ? []
      : { path, pem, endMs, flags: flags.filter((flag) => settings.get(flag) === path) }
  })
  return (await Promise.all(files)).flat()
}

/**
 * Returns a host's TLS settings for etcd, with any gaps filled from the template member. A path that contains the
 * template host's name is rewritten for this host if the resulting file exists.
 */
export async function readTlsSettings(
  host: RemoteHost,
  { own, model, from, to }: TlsSources,
): Promise<SettingValues> {
  const missing = tlsPaths.filter((flag) => !own?.has(flag) && model.has(flag))
  const renamed = (flag: string) => renamedPath(model.get(flag) ?? '', from, to)
  const there = await findExistingFiles(host, missing.map(renamed))
  const pathOf = (flag: string) => (there.has(renamed(flag)) ? renamed(flag) : (model.get(flag) ?? ''))
  const copied = missing.map((flag) => [flag, pathOf(flag)] as const)
  const automatic = ['auto-tls', 'peer-auto-tls'].flatMap((flag) => {
    const value = own?.get(flag) ?? model.get(flag)
    return value === undefined ? [] : [[flag, value] as const]
  })
  const kept = [...(own ?? [])].filter(([flag]) => isTlsPath(flag))
  return new Map([...automatic, ...copied, ...kept])
}

/** Returns the paths that exist on a host. */
export async function findExistingFiles(
  host: RemoteHost,
  paths: readonly string[],
): Promise<ReadonlySet<string>> {
  if (paths.length === 0) return new Set()
  const script = 'for path; do [ ! -e "$path" ] || printf "%s\\n" "$path"; done'
  const { stdout } = await askScript(host, script, paths)
  return new Set(stdout.split('\n').filter(Boolean))
}

interface Authority {
  readonly where: string
  readonly pem: string
}

interface Side {
  readonly side: 'client' | 'peer'
  readonly host: RemoteHost
  readonly address: string
  readonly settings: SettingValues
  /** The CA that the other side trusts, if known. */
  readonly authority: Authority | undefined
}

async function sideObstacles({ side, host, address, settings, authority }: Side): Promise<readonly string[]> {
  const prefix = side === 'peer' ? 'peer-' : ''
  if (settings.get(`${prefix}auto-tls`) === 'true') return []
  const [certFile, keyFile] = [settings.get(`${prefix}cert-file`), settings.get(`${prefix}key-file`)]
  if (certFile === undefined || keyFile === undefined) {
    return [
      `etcd on ${host.name} needs ${prefix}cert-file and ${prefix}key-file for TLS. Add them to its configuration.`,
    ]
  }
  const caFile = settings.get(`${prefix}trusted-ca-file`)
  const files = {
    [`${prefix}cert-file`]: certFile,
    [`${prefix}key-file`]: keyFile,
    ...(caFile && { [`${prefix}trusted-ca-file`]: caFile }),
  }
  const there = await findExistingFiles(host, Object.values(files))
  const missing = Object.entries(files).filter(([, path]) => !there.has(path))
  const pem = await readTextOnHost(host, certFile)
  const certificate = { where: `${certFile} on ${host.name}`, address, nowMs: Date.now() }
  const ownAuthority = async () => ({
    where: 'its own CA',
    pem: (caFile && (await readTextOnHost(host, caFile))) || (pem ?? ''),
  })
  const isComplete = missing.length === 0 && pem !== undefined
  return problemsOf(
    missing.map(
      ([flag, path]) => `${path} does not exist on ${host.name}, but etcd needs it for ${flag}. Create it.`,
    ),
    pem !== undefined &&
      certificateProblems({ ...certificate, pem, authority: authority ?? (await ownAuthority()) }),
    isComplete &&
      (await askScript(host, keyScript, [certFile, keyFile])).code === 3 &&
      `${keyFile} on ${host.name} does not match ${certFile}. Replace one of them.`,
  )
}

/**
 * Checks that the key matches the certificate. Runs on the host, so that the key is never transferred. Exits with code
 * 3 on a mismatch.
 */
const keyScript = String.raw`
command -v openssl >/dev/null 2>&1 || exit 0
cert=$(SSL_CERT_FILE=/dev/null openssl x509 -in "$1" -noout -pubkey 2>/dev/null) && key=$(openssl pkey -in "$2" -pubout 2>/dev/null </dev/null) || exit 0
[ "$cert" = "$key" ] || exit 3
`

async function workersAuthority({ name, tls }: Cluster): Promise<Authority | undefined> {
  if (!tls) return undefined
  const pem = await readFile(tls.ca, 'utf8').catch(() => undefined)
  return pem === undefined ? undefined : { where: `${tls.ca} (clusters.${name}.tls.ca)`, pem }
}

async function fileAuthority(host: RemoteHost, path: string | undefined): Promise<Authority | undefined> {
  const pem = path === undefined ? undefined : await readTextOnHost(host, path)
  return path === undefined || pem === undefined ? undefined : { where: `${path} on ${host.name}`, pem }
}
