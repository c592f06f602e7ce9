import { KeyObject, subtle } from 'node:crypto'

/** A certificate and its key, in PEM. */
export interface OneTimeCertificate {
  readonly cert: string
  readonly key: string
}

/**
 * Creates the credentials of one temporary etcd. The self-signed certificate is the only CA that it trusts, and also
 * its server's, peer's and client's certificate. It names the user `root`, who exists whenever authentication is
 * enabled (etcd, `AuthInfoFromTLS` and `AuthEnable` in server/auth/store.go). It has no expiry, so that the host's clock
 * does not matter: nothing trusts it once that etcd has stopped.
 */
export async function createOneTimeCertificate(): Promise<OneTimeCertificate> {
  // The library needs this polyfill first. Source: its README, "Reflect Polyfill Required".
  await import('reflect-metadata')
  const x509 = await import('@peculiar/x509')
  const keys = await subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, true, ['sign', 'verify'])
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: 'CN=root',
    keys,
    notBefore: new Date(0),
    notAfter: new Date('9999-12-31T23:59:59Z'),
    extensions: [
      new x509.BasicConstraintsExtension(true),
      new x509.SubjectAlternativeNameExtension([{ type: 'ip', value: '127.0.0.1' }]),
    ],
  })
  return {
    cert: `${certificate.toString('pem')}\n`,
    key: KeyObject.from(keys.privateKey).export({ type: 'pkcs8', format: 'pem' }).toString(),
  }
}

/** Returns the two lines that throwaway-functions.sh reads from stdin. */
export const certificateLines = ({ cert, key }: OneTimeCertificate): string =>
  [cert, key].map((pem) => `${pem.replaceAll('\n', String.raw`\n`)}\n`).join('')
