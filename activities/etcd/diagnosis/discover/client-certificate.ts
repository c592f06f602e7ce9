import { posix } from 'node:path'
import { certificatesIn, isSignedBy, missingUses } from '../../../host/inspect/judge-certificate.ts'
import type { SeenCluster } from './clusters.ts'
import type { EtcdOnHost } from './etcd-on-host.ts'
import type { HostScan } from './host-look.ts'

/** A certificate on a host that clients can use to authenticate to that host's etcd. */
export interface ClientCertificate {
  readonly ca: string
  readonly caText: string
  /** True if etcd requires a client certificate. */
  readonly isNeeded: boolean
  /** Undefined if none is needed or none was found. */
  readonly own?: OwnCertificate
}

interface OwnCertificate {
  readonly cert: string
  readonly certText: string
  readonly key: string
  /** True if it is also valid for server authentication, like a member's certificate. */
  readonly forServers: boolean
}

/**
 * Returns the arguments for look-more.sh that read the directories likely to hold client certificates: etcd's
 * certificate directories and, for kubeadm, the parent.
 */
export function certificateDirectories({ settings }: EtcdOnHost): readonly string[] {
  const files = ['trusted-ca-file', 'cert-file'].flatMap((flag) => settings.get(flag) || [])
  const key = settings.get('key-file')
  const directories = files.flatMap((path) => {
    const directory = posix.dirname(path)
    return directory.endsWith('/pki/etcd') ? [directory, posix.dirname(directory)] : [directory]
  })
  return [
    ...[...new Set(directories)].flatMap((path) => ['certificates', path]),
    ...files.flatMap((path) => ['file', path]),
    ...(key ? ['key', key] : []),
  ]
}

/** A client certificate and the host that stores it. */
export interface CertificateOnHost extends ClientCertificate {
  readonly host: string
}

/** Chooses a client certificate for a cluster from one of its hosts. */
export function certificateFor({ seats }: SeenCluster, nowMs: number): CertificateOnHost | undefined {
  const found = seats.flatMap(({ host, etcd }) => {
    const certificate = host && etcd && clientCertificate(host.look, etcd, nowMs)
    return certificate ? [{ ...certificate, host: host.name }] : []
  })
  return found.find(({ own }) => own !== undefined) ?? found[0]
}

/**
 * Chooses a client certificate signed by etcd's CA, preferring a client-only certificate. Never chooses a CA
 * certificate. Returns undefined if etcd has no client CA, for example without TLS.
 */
export function clientCertificate(
  look: HostScan,
  { settings }: EtcdOnHost,
  nowMs: number,
): ClientCertificate | undefined {
  const ca = settings.get('trusted-ca-file') ?? ''
  const caText = look.files.get(ca)
  if (caText === undefined || certificatesIn(caText).length === 0) return undefined
  // etcd requires a certificate whenever it has a trusted CA, even without client-cert-auth. Source: etcd 3.4 to 3.7,
  // `TLSInfo.ServerConfig` in pkg/transport/listener.go.
  if (settings.get('listen-client-urls')?.includes('https:') === false) return { ca, caText, isNeeded: false }
  const keys = new Set([...look.keys.values()].flat())
  const found = [...look.files].flatMap(([cert, certText]) => {
    const [certificate] = certificatesIn(certText)
    const configured = cert === settings.get('cert-file') ? settings.get('key-file') : undefined
    const key = [configured ?? '', ...keyOf(cert)].find((path) => keys.has(path))
    if (certificate === undefined || key === undefined || certificate.ca) return []
    const lacks = missingUses(certificate)
    const isValid = Date.parse(certificate.validTo) > nowMs && !lacks.includes('client')
    return isValid && isSignedBy(certText, caText)
      ? [{ cert, certText, key, forServers: !lacks.includes('server') }]
      : []
  })
  // kubeadm puts the health check certificate in the CA's directory, and the API server's certificate in the parent.
  const ranks = ({ cert, forServers }: OwnCertificate) => [
    forServers,
    !/client|admin/.test(posix.basename(cert)),
    posix.dirname(cert) !== posix.dirname(ca),
  ]
  const rank = (own: OwnCertificate) => Number(ranks(own).map(Number).join(''))
  const [own] = found.toSorted((one, other) => rank(one) - rank(other) || one.cert.localeCompare(other.cert))
  return { ca, caText, isNeeded: true, ...(own && { own }) }
}

/** Returns the conventional key file names: `a.key` for `a.crt`, and `a-key.pem` for `a.pem` (as in kubespray). */
function keyOf(certificate: string): readonly string[] {
  const stem = certificate.replace(/\.[a-z]+$/, '')
  return [`${stem}.key`, `${stem}-key.pem`, `${stem}.key.pem`]
}
