import type { X509Certificate } from 'node:crypto'
import { namesOf } from '../../../host/inspect/judge-certificate.ts'

/**
 * Infers kubeadm's certificate options from a certificate that it generated, because its configuration is stored in the
 * cluster, which may be down. `own` lists the names and addresses of the certificate's host. kubeadm backdates
 * certificates by five minutes. Before 1.31, kubeadm had no validity setting and used the CA's start date.
 * Source: kubernetes 1.36, `GetConfig` in cmd/kubeadm/app/phases/certs/certlist.go, and `getAltNames` in
 * cmd/kubeadm/app/util/pkiutil/pki_helpers.go.
 */
export function profileOf(certificate: X509Certificate, own: readonly string[]) {
  const { modulusLength, namedCurve = '' } = certificate.publicKey.asymmetricKeyDetails ?? {}
  const minutes = (Date.parse(certificate.validTo) - Date.parse(certificate.validFrom)) / 60_000 - 5
  const node = /^CN=(.*)$/m.exec(certificate.subject)?.[1]
  const ofHost = new Set([node, 'localhost', '127.0.0.1', '::1', ...own])
  return {
    /** `encryptionAlgorithm`; "" for the default. */
    algorithm: algorithms.get(modulusLength ?? namedCurve) ?? '',
    /** `certificateValidityPeriod`; "" for the default. */
    validity: minutes > 0 && minutes % 60 === 0 ? `${minutes / 60}h` : '',
    /** `serverCertSANs` or `peerCertSANs`. */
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
