/**
 * Explains why a reachable Temporal server rejected a connection. Returns undefined for other errors. The patterns
 * match errors from OpenSSL and grpc-js (CLI) and from rustls and tonic (worker). For the environment variables, see
 * https://docs.temporal.io/references/client-environment-configuration.
 */
export function temporalRefusal(address: string, error: string): string | undefined {
  const [, why, remedy] = refusals.find(([pattern]) => pattern.test(error)) ?? []
  return why && `The connection to Temporal at ${address} failed because ${why}. ${remedy}`
}

/** A TLS alert is the server's own refusal, unlike a closed connection. */
export const tlsAlert = /received fatal alert|SSL alert number/

const ownCertificate = 'TEMPORAL_TLS_CLIENT_CERT_PATH and TEMPORAL_TLS_CLIENT_KEY_PATH'

const refusals: readonly (readonly [RegExp, string, string])[] = [
  [
    /InvalidContentType|wrong version number|packet length too long/,
    'the server is not using TLS',
    'Set TEMPORAL_TLS=false, or correct the port in TEMPORAL_ADDRESS.',
  ],
  [
    /CertificateRequired|alert certificate required/,
    'the server requires a client certificate',
    `Set ${ownCertificate}.`,
  ],
  [
    tlsAlert,
    'the server rejected the TLS handshake',
    `Check that ${ownCertificate} point to an unexpired certificate that the server trusts.`,
  ],
  [
    /NotValidForName|ERR_TLS_CERT_ALTNAME_INVALID/,
    "the server's TLS certificate was issued for a different name",
    'Set TEMPORAL_TLS_SERVER_NAME to that name.',
  ],
  [
    /InvalidCertificate\((Expired|NotValidYet)|certificate (has expired|is not yet valid)/,
    "the server's TLS certificate has expired or is not yet valid",
    'Renew the certificate, and check that the client and server clocks agree.',
  ],
  [
    /InvalidCertificate|self.signed certificate|unable to (verify the first|get local issuer)|certificate signature failure/,
    "the server's TLS certificate is not trusted",
    'Set TEMPORAL_TLS_SERVER_CA_CERT_PATH to the certificate of the issuing CA.',
  ],
  [
    /PERMISSION_DENIED|UNAUTHENTICATED|does not have (permission|valid authentication)/,
    'the server denied access',
    'Check TEMPORAL_API_KEY and TEMPORAL_NAMESPACE.',
  ],
  [
    /"transport error"|Failed to connect \(|ECONNRESET/,
    'it was closed by the remote end',
    `If the server uses TLS, set TEMPORAL_TLS=true. If it requires a client certificate, also set ${ownCertificate}. Otherwise, check TEMPORAL_ADDRESS.`,
  ],
]
