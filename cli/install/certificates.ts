import { createPublicKey, generateKeyPairSync, randomBytes, X509Certificate } from 'node:crypto'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { replaceFile } from '../../disk/durable.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { programOutput, writeOnce } from './machine.ts'

/** `quorate doctor` warns about a certificate, and `quorate install` renews it, this many days before it expires. */
export const renewalDays = 60
const [validDays, authorityDays] = [397, 3650]
const authorityName = 'CN=Quorate installation'

export const readCertificate = (file: string) => orElse(() => new X509Certificate(readFileSync(file)))

export const daysLeft = ({ validTo }: X509Certificate): number =>
  (Date.parse(validTo) - Date.now()) / 86_400_000

const newKey = () =>
  generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'pkcs8', format: 'pem' })

interface CertificateWish {
  readonly name: string
  readonly usage: 'clientAuth' | 'serverAuth' | 'clientAuth,serverAuth'
  readonly host?: string
  readonly isPersonal?: true
}

/** Opens or creates the installation's CA. Returns a function that provides `tls.key`, `tls.crt` and `ca.crt`. */
export function openAuthority(home: string, say: (line: string) => void) {
  const [key, certificate] = [join(home, 'ca.key'), join(home, 'ca.crt')]
  const isNew = !existsSync(key)
  writeOnce(key, newKey())
  const known = readCertificate(certificate)
  if (isNew || !known || daysLeft(known) < validDays)
    replaceFile(
      certificate,
      sign(key, authorityName, ['-signkey', key, '-days', `${authorityDays}`], {
        extfile: 'basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign',
      }),
    )
  const authority = new X509Certificate(readFileSync(certificate))
  return (directory: string, { name, usage, host, isPersonal }: CertificateWish): void => {
    const [keyFile, file] = [join(directory, 'tls.key'), join(directory, 'tls.crt')]
    const old = readCertificate(file)
    if (old && old.issuer !== authorityName) return
    if (!old) writeOnce(keyFile, newKey())
    if (readCertificate(join(directory, 'ca.crt'))?.fingerprint256 !== authority.fingerprint256)
      replaceFile(join(directory, 'ca.crt'), authority.toString(), { mode: 0o600 })
    const hasHost = host === undefined || (isIP(host) ? old?.checkIP(host) : old?.checkHost(host))
    if (hasHost && old?.verify(authority.publicKey) && daysLeft(old) > renewalDays) return
    // A renewal needs only the public key, so operators can take their private keys away.
    const publicKey = (old?.publicKey ?? createPublicKey(readFileSync(keyFile))).export({
      type: 'spki',
      format: 'pem',
    })
    const extfile = `basicConstraints=CA:FALSE\nextendedKeyUsage=${usage}\n${host ? `subjectAltName=${isIP(host) ? 'IP' : 'DNS'}:${host}` : ''}`
    replaceFile(
      file,
      sign(key, `CN=${name}`, ['-CA', certificate, '-CAkey', key, '-days', `${validDays}`], {
        extfile,
        force_pubkey: publicKey,
      }),
      { mode: 0o600 },
    )
    if (old)
      say(
        `Renewed ${file}.${isPersonal ? ` Send ${name} this file and ca.crt, or their CLI ${old.verify(authority.publicKey) ? `stops working on ${old.validTo}` : 'NO LONGER WORKS'}.` : ''}`,
      )
  }
}

/** `files` has the content for each option that takes a file. Source: openssl-x509(1). */
function sign(
  key: string,
  subject: string,
  options: readonly string[],
  files: Readonly<Record<string, string | Buffer>>,
): string {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-'))
  try {
    const named = Object.entries(files).flatMap(([option, content]) => {
      writeFileSync(join(directory, option), content)
      return [`-${option}`, join(directory, option)]
    })
    const input = programOutput(['openssl', 'req', '-new', '-key', key, '-subj', `/${subject}`])
    return programOutput(
      [
        'openssl',
        'x509',
        '-req',
        '-set_serial',
        `0x${randomBytes(16).toString('hex')}`,
        ...options,
        ...named,
      ],
      { input },
    )
  } finally {
    rmSync(directory, { recursive: true })
  }
}
