import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { runCommand } from '../programs/run-command.ts'

export interface CertificateSubject {
  readonly commonName: string
  /** The DNS names and IP addresses of the certificate. */
  readonly names: readonly string[]
  /** Default: both. */
  readonly uses?: readonly ('serverAuth' | 'clientAuth')[]
}

/** A certificate authority for tests. Its files are in one directory. */
export interface CertificateAuthority {
  readonly certificate: string
  readonly key: string
  /** Writes `PATH.crt` and `PATH.key`. etcd members need certificates for both server and client authentication. */
  issue(path: string, subject: CertificateSubject, days?: number): Promise<void>
}

/** Creates a CA as `ca.crt` and `ca.key` in the directory. All keys are EC keys, which are fast to generate. */
export async function createAuthority(directory: string, commonName: string): Promise<CertificateAuthority> {
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  const authority = authorityIn(directory)
  await request(authority.key, authority.certificate, commonName, 3650, [
    'basicConstraints=critical,CA:TRUE',
    'keyUsage=critical,keyCertSign,cRLSign',
  ])
  return authority
}

/** Returns the existing CA in a directory. */
export function authorityIn(directory: string): CertificateAuthority {
  const [certificate, key] = [join(directory, 'ca.crt'), join(directory, 'ca.key')]
  return {
    certificate,
    key,
    issue: (path, { commonName, names, uses = ['serverAuth', 'clientAuth'] }, days = 365) =>
      request(
        `${path}.key`,
        `${path}.crt`,
        commonName,
        days,
        [
          'basicConstraints=critical,CA:FALSE',
          'keyUsage=critical,digitalSignature',
          `extendedKeyUsage=${uses.join(',')}`,
          ...(names.length === 0 ? [] : [`subjectAltName=${names.map(alternativeName).join(',')}`]),
        ],
        ['-CA', certificate, '-CAkey', key],
      ),
  }
}

async function request(
  key: string,
  certificate: string,
  commonName: string,
  days: number,
  extensions: readonly string[],
  signedBy: readonly string[] = [],
): Promise<void> {
  const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-noenc']
  const files = ['-keyout', key, '-out', certificate]
  const added = extensions.flatMap((extension) => ['-addext', extension])
  await runCommand(
    'openssl',
    [
      'req',
      '-x509',
      '-config',
      '/dev/null',
      '-subj',
      `/CN=${commonName}`,
      '-days',
      String(days),
      ...curve,
      ...files,
      ...added,
      ...signedBy,
    ],
    { timeoutMs: 30_000 },
  )
}

const alternativeName = (name: string): string => `${/^[\d.]+$|:/.test(name) ? 'IP' : 'DNS'}:${name}`
