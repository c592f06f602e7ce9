import { readFile, stat } from 'node:fs/promises'
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { forgetJob } from '../../host/ssh/forget-job.ts'
import { uploadFile } from '../upgrade/upload.ts'
import { type PkiFile, pkiFiles } from './plan.ts'
import { type EtcdHost, runScript } from '../host/etcd-host.ts'
import { askScript } from '../host/ask.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { shellScript } from '../../common/shell-script.ts'

/** The inputs that say where the certificates are. */
type PkiPlaces = Readonly<Record<'pki' | 'pkiFrom', string>>

/** The certificate files of a member. */
export interface PkiSeen {
  readonly directory: string
  /** ` on h1`, or "" for the worker's machine. */
  readonly on: string
  /** The files that exist, with the text of each certificate. Keys have no text. */
  readonly files: ReadonlyMap<string, string>
}

/** Reads the certificates of a member: those to upload, or else those on its host. */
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
    const text = await readFile(await findLocalFile(host, pkiFrom, name), 'utf8').catch(() => undefined)
    if (text !== undefined) files.set(name, name.endsWith('.crt') ? text : '')
  }
  return { directory: localDirectory(host, pkiFrom), on: '', files }
}

/** Uploads the certificates of a member, and gives them to `owner`. */
export async function uploadPki(host: EtcdHost, { pki, pkiFrom }: PkiPlaces, owner: string): Promise<void> {
  const { remote, context } = host
  const staging = `${pki}.quorate-${context.run.key}`
  for (const name of pkiFiles) {
    const from = await findLocalFile(host, pkiFrom, name)
    const sha256 = createHash('sha256')
      .update(await readFile(from))
      .digest('hex')
    const mode = name.endsWith('.key') ? '0600' : '0644'
    await uploadFile(remote, { from, to: `${staging}/${name}`, sha256, mode, signal: context.signal })
  }
  await runScript(host, placeScript, ['pki', staging, pki, owner, context.run.key, ...pkiFiles], {
    part: 'pki',
  })
  // A retry for another host uploads the files again, and then has to put them in place again.
  await forgetJob(remote, jobKey(context, 'pki'))
}

/** A spare needs no certificates yet, but gets those that the worker has for it. */
export const hasLocalPki = (host: EtcdHost, { pkiFrom }: PkiPlaces): boolean =>
  pkiFrom !== '' && existsSync(localDirectory(host, pkiFrom))

/** Returns a host's directory on the worker's machine. A relative path starts at the inventory. */
const localDirectory = ({ name, context }: EtcdHost, pkiFrom: string): string =>
  resolve(dirname(context.inventory.file), pkiFrom, name)

/** Returns the path of a file on the worker's machine. A host without a CA certificate gets the one beside its directory. */
async function findLocalFile(host: EtcdHost, pkiFrom: string, name: PkiFile): Promise<string> {
  const own = join(localDirectory(host, pkiFrom), name)
  const isShared = name === 'ca.crt' && (await stat(own).catch(() => undefined)) === undefined
  return isShared ? join(dirname(dirname(own)), name) : own
}

/** Arguments: directory, file names. Prints a line with \x01 and the name for each file, then the text if it is a certificate. */
const lookScript = String.raw`
directory=$1; shift
for name; do
  [ -s "$directory/$name" ] || continue
  printf '\001%s\n' "$name"
  case $name in *.crt) cat -- "$directory/$name" ;; esac
done
`

const placeScript = shellScript('etcd/bootstrap/place-pki.sh')
