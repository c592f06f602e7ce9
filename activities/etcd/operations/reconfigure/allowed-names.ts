import type { X509Certificate } from 'node:crypto'
import type { Changes } from '../../config/formats/changes.ts'
import { namesAddress } from '../../../host/inspect/judge-certificate.ts'

/** The settings that restrict which peer certificate names etcd accepts. */
export const allowingFlags = ['peer-cert-allowed-cn', 'peer-cert-allowed-hostname'] as const

/**
 * Explains why members with these settings would reject the peer certificate of a host.
 * Source: etcd 3.4 to 3.7, `verifyCertificate` in `TLSInfo.baseConfig`: a common name must match exactly.
 */
export function whyPeerNameRejected(
  settings: Changes,
  host: string,
  leaf: X509Certificate,
): readonly string[] {
  const commonName = /^CN=(.*)$/m.exec(leaf.subject)?.[1] ?? ''
  return allowingFlags.flatMap((flag) => {
    const names = (settings[flag] ?? '').split(',').filter(Boolean)
    const fits = (name: string) => (flag.endsWith('-cn') ? name === commonName : namesAddress(leaf, name))
    return names.length === 0 || names.some(fits)
      ? []
      : `With ${flag}=${settings[flag]}, the members would reject the peer certificate of ${host}, whose common name is "${commonName}". Allow its name too, or replace the certificates first.`
  })
}
