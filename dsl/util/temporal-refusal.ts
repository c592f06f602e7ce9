/**
 * Explains an error of a connection to a Temporal server that is there, but does not accept it. Undefined for other errors.
 * The texts are those of OpenSSL and grpc-js in commands, and of rustls and tonic in the worker. The variables:
 * https://docs.temporal.io/references/client-environment-configuration.
 */
export function temporalRefusal(address: string, error: string): string | undefined {
  const [, why, remedy] = refusals.find(([pattern]) => pattern.test(error)) ?? []
  return why && `The connection to Temporal at ${address} failed, because ${why}. ${remedy}`
}

const ownCertificate = 'TEMPORAL_TLS_CLIENT_CERT_PATH and TEMPORAL_TLS_CLIENT_KEY_PATH'

const refusals: readonly (readonly [RegExp, string, string])[] = [
  [
    /InvalidContentType|wrong version number|packet length too long/,
    'the server does not speak TLS',
    'Set TEMPORAL_TLS=false, or correct the port in TEMPORAL_ADDRESS.',
  ],
  [
    /CertificateRequired|alert certificate required/,
    'the server wants a client certificate',
    `Set ${ownCertificate}.`,
  ],
  [
    /received fatal alert|SSL alert number/,
    'the server has refused the TLS handshake',
    `Check that ${ownCertificate} name a certificate that it trusts, and that has not expired.`,
  ],
  [
    /NotValidForName|ERR_TLS_CERT_ALTNAME_INVALID/,
    "the server's TLS certificate is for another name",
    'Set TEMPORAL_TLS_SERVER_NAME to that name.',
  ],
  [
    /InvalidCertificate\((Expired|NotValidYet)|certificate (has expired|is not yet valid)/,
    "the server's TLS certificate has expired or is not valid yet",
    'Renew it, and compare the clocks.',
  ],
  [
    /InvalidCertificate|self.signed certificate|unable to (verify the first|get local issuer)|certificate signature failure/,
    "the server's TLS certificate is not trusted",
    'Set TEMPORAL_TLS_SERVER_CA_CERT_PATH to the file of its authority.',
  ],
  [
    /PERMISSION_DENIED|UNAUTHENTICATED|does not have (permission|valid authentication)/,
    'the server has refused the login',
    'Check TEMPORAL_API_KEY and TEMPORAL_NAMESPACE.',
  ],
  [
    /"transport error"|Failed to connect \(|ECONNRESET/,
    'the other side has closed it',
    `If the server speaks TLS, set TEMPORAL_TLS=true, and if it wants a client certificate, ${ownCertificate}. Else correct TEMPORAL_ADDRESS.`,
  ],
]
