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
export type CertificateAuthority = ReturnType<typeof authorityIn>

/** Creates a CA as `ca.crt` and `ca.key` in the directory. All keys are EC keys, which are fast to generate. */
export async function createAuthority(directory: string, commonName: string): Promise<CertificateAuthority> {
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  const extensions = ['basicConstraints=critical,CA:TRUE', 'keyUsage=critical,keyCertSign,cRLSign']
  await request(join(directory, 'ca'), commonName, 3650, extensions)
  return authorityIn(directory)
}

/** Returns the existing CA in a directory. */
export function authorityIn(directory: string) {
  const [certificate, key] = [join(directory, 'ca.crt'), join(directory, 'ca.key')]
  return {
    certificate,
    key,
    /** Writes `PATH.crt` and `PATH.key`. etcd members need certificates for both server and client authentication. */
    issue(path: string, subject: CertificateSubject, days = 365) {
      const { commonName, names, uses = ['serverAuth', 'clientAuth'] } = subject
      const extensions = [
        'basicConstraints=critical,CA:FALSE',
        'keyUsage=critical,digitalSignature',
        `extendedKeyUsage=${uses.join(',')}`,
        ...(names.length === 0 ? [] : [`subjectAltName=${names.map(alternativeName).join(',')}`]),
      ]
      return request(path, commonName, days, extensions, ['-CA', certificate, '-CAkey', key])
    },
  }
}

async function request(
  path: string,
  commonName: string,
  days: number,
  extensions: readonly string[],
  signedBy: readonly string[] = [],
): Promise<void> {
  const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-noenc']
  const files = ['-keyout', `${path}.key`, '-out', `${path}.crt`]
  const added = extensions.flatMap((extension) => ['-addext', extension])
  const subject = ['-config', '/dev/null', '-subj', `/CN=${commonName}`, '-days', String(days)]
  const words = ['req', '-x509', ...subject, ...curve, ...files, ...added, ...signedBy]
  await runCommand('openssl', words, { timeoutMs: 30_000 })
}

const alternativeName = (name: string): string => `${/^[\d.]+$|:/.test(name) ? 'IP' : 'DNS'}:${name}`
