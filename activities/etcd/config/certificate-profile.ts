import type { X509Certificate } from 'node:crypto'
import { namesOf } from '../../host/inspect/judge-certificate.ts'

/** The certificate options in a cluster's kubeadm configuration, as far as they can be inferred from a certificate. */
interface CertificateProfile {
  /** `encryptionAlgorithm`; "" for the default. */
  readonly algorithm: string
  /** `certificateValidityPeriod`; "" for the default. */
  readonly validity: string
  /** `serverCertSANs` or `peerCertSANs`. */
  readonly names: readonly string[]
}

/**
 * Infers the profile from a certificate that kubeadm generated, because the configuration itself is stored in the
 * cluster, which may be down. `own` lists the names and addresses of the certificate's host. kubeadm backdates
 * certificates by five minutes. Before 1.31, kubeadm had no validity setting and used the CA's start date.
 * Source: kubernetes 1.36, `GetConfig` in cmd/kubeadm/app/phases/certs/certlist.go, and `getAltNames` in
 * cmd/kubeadm/app/util/pkiutil/pki_helpers.go.
 */
export function profileOf(certificate: X509Certificate, own: readonly string[]): CertificateProfile {
  const { modulusLength, namedCurve = '' } = certificate.publicKey.asymmetricKeyDetails ?? {}
  const minutes = (Date.parse(certificate.validTo) - Date.parse(certificate.validFrom)) / 60_000 - 5
  const node = /^CN=(.*)$/m.exec(certificate.subject)?.[1]
  const ofHost = new Set([node, 'localhost', '127.0.0.1', '::1', ...own])
  return {
    algorithm: algorithms.get(modulusLength ?? namedCurve) ?? '',
    validity: minutes > 0 && minutes % 60 === 0 ? `${minutes / 60}h` : '',
    names: namesOf(certificate)
      .flatMap((name) => /^(?:DNS|IP):([\w*.:-]+)$/.exec(name)?.[1] ?? [])
      .filter((name) => !ofHost.has(name)),
  }
}

const algorithms = new Map<number | string, string>([
  [2048, 'RSA-2048'],
  [3072, 'RSA-3072'],
  [4096, 'RSA-4096'],
  ['prime256v1', 'ECDSA-P256'],
  ['secp384r1', 'ECDSA-P384'],
])
