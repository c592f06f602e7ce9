import { readFile } from 'node:fs/promises'
import { existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { forgetJob } from '../../../host/ssh/forget-job.ts'
import { uploadFile } from '../../config/binaries/upload.ts'
import { type PkiFile, pkiFiles } from './plan.ts'
import { type EtcdHost, runScript } from '../../access/host/etcd-host.ts'
import { askScript } from '../../access/host/ask.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { sha256Of } from '../../../common/sha256.ts'

/** The inputs that specify where the certificates are. */
type PkiPlaces = Readonly<Record<'pki' | 'pkiFrom', string>>

/** The certificate files of a member. */
export interface PkiSeen {
  readonly directory: string
  /** ` on h1`, or "" for the worker's machine. */
  readonly on: string
  /** The files that exist, with the contents of each certificate. The contents of keys are omitted. */
  readonly files: ReadonlyMap<string, string>
}

/** Reads a member's certificates from the upload directory if there is one, otherwise from its host. */
export async function readPki(host: EtcdHost, { pki, pkiFrom }: PkiPlaces): Promise<PkiSeen> {
  if (pkiFrom === '') {
    const { stdout } = await askScript(host.remote, lookScript, [pki, ...pkiFiles])
    const parts = stdout.split('\u0001').slice(1)
    const files = parts.map(
      (part) => [part.replace(/\n.*/s, ''), part.slice(part.indexOf('\n') + 1)] as const,
    )
    return { directory: pki, on: ` on ${host.name}`, files: new Map(files) }
  }
  const files = new Map<string, string>()
  for (const name of pkiFiles) {
    const text = await readFile(findLocalFile(host, pkiFrom, name), 'utf8').catch(() => undefined)
    if (text !== undefined) files.set(name, name.endsWith('.crt') ? text : '')
  }
  return { directory: localDirectory(host, pkiFrom), on: '', files }
}

/** Uploads a member's certificates and sets their owner to `owner`. */
export async function uploadPki(host: EtcdHost, { pki, pkiFrom }: PkiPlaces, owner: string): Promise<void> {
  const { remote, context } = host
  const staging = `${pki}.quorate-${context.run.key}`
  for (const name of pkiFiles) {
    const from = findLocalFile(host, pkiFrom, name)
    const sha256 = sha256Of(await readFile(from))
    const mode = name.endsWith('.key') ? '0600' : '0644'
    await uploadFile(remote, { from, to: `${staging}/${name}`, sha256, mode, signal: context.signal })
  }
  await runScript(host, placeScript, ['pki', staging, pki, owner, context.run.key, ...pkiFiles], {
    part: 'pki',
  })
  // If the step is retried because another host failed, the files are uploaded again and must be installed again.
  await forgetJob(remote, jobKey(context, 'pki'))
}

/** Returns true if the worker has certificates for a host. They are optional for a spare, but uploaded if present. */
export const hasLocalPki = (host: EtcdHost, { pkiFrom }: PkiPlaces): boolean =>
  pkiFrom !== '' && existsSync(localDirectory(host, pkiFrom))

/**
 * Returns a host's directory on the worker's machine. Relative paths are resolved against the inventory's directory.
 */
const localDirectory = ({ name, context }: EtcdHost, pkiFrom: string): string =>
  resolve(dirname(context.inventory.file), pkiFrom, name)

/**
 * Returns the path of a file on the worker's machine. A host without its own CA certificate uses the one in the parent
 * directory.
 */
function findLocalFile(host: EtcdHost, pkiFrom: string, name: PkiFile): string {
  const own = join(localDirectory(host, pkiFrom), name)
  return name === 'ca.crt' && !existsSync(own) ? join(dirname(dirname(own)), name) : own
}

/**
 * Arguments: directory, file names. For each file, prints a line with \x01 and the name, then the contents if it is a
 * certificate.
 */
const lookScript = String.raw`
directory=$1; shift
for name; do
  [ -s "$directory/$name" ] || continue
  printf '\001%s\n' "$name"
  case $name in *.crt) cat -- "$directory/$name" ;; esac
done
`

const placeScript = shellScript('etcd/operations/bootstrap/place-pki.sh')
