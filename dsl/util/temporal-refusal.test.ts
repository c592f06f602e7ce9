import { expect, test } from '@jest/globals'
import { temporalRefusal } from './temporal-refusal.ts'

test.each([
  [
    'ConnectError(Custom { kind: InvalidData, error: InvalidMessage(InvalidContentType) })',
    'TEMPORAL_TLS=false',
  ],
  ['SSL routines:ssl3_get_record:wrong version number', 'TEMPORAL_TLS=false'],
  [
    'message: "transport error", source: … "received fatal alert: CertificateRequired"',
    'requires a client certificate',
  ],
  ['tlsv13 alert certificate required:…:SSL alert number 116', 'requires a client certificate'],
  [
    'message: "transport error", source: … "received fatal alert: UnknownCA"',
    'certificate that the server trusts',
  ],
  ['InvalidCertificate(NotValidForNameContext { expected: DnsName("other") })', 'TEMPORAL_TLS_SERVER_NAME'],
  ['InvalidCertificate(UnknownIssuer)', 'TEMPORAL_TLS_SERVER_CA_CERT_PATH'],
  ['Last error: self-signed certificate', 'TEMPORAL_TLS_SERVER_CA_CERT_PATH'],
  ['Last error: certificate has expired', 'Renew the certificate'],
  ["code: 'The caller does not have permission to execute the specified operation'", 'TEMPORAL_API_KEY'],
  ['message: "transport error", source: … "stream closed because of a broken pipe"', 'TEMPORAL_TLS=true'],
])('%s', (error, advice) => {
  expect(temporalRefusal('temporal:7233', error)).toContain(advice)
})

test.each(['message: "Connection refused"', 'Last error: Error: connect ECONNREFUSED 127.0.0.1:1'])(
  '%s is no refusal',
  (error) => {
    expect(temporalRefusal('temporal:7233', error)).toBeUndefined()
  },
)
