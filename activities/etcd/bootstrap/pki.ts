import { readFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import type { Inventory } from '../../../dsl/inventory/inventory.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { type PkiFile, pkiFiles } from './plan.ts'

/** The certificate files of a member. */
export interface PkiSeen {
  readonly missing: readonly PkiFile[]
  /** Texts of the existing certificates. Keys are never read. */
  readonly texts: Readonly<Partial<Record<PkiFile, string>>>
}

/** Reads the certificates in a directory of a host. */
export async function readPkiOnHost(host: RemoteHost, directory: string): Promise<PkiSeen> {
  const { stdout } = await host.exec({
    reads: true,
    argv: ['sh', '-c', lookScript, 'sh', directory, ...pkiFiles],
    privileged: true,
  })
  const parts = stdout.split('\u0001').slice(1)
  const found = new Map(
    parts.map((part) => [part.slice(0, part.indexOf('\n')), part.slice(part.indexOf('\n') + 1)]),
  )
  return {
    missing: pkiFiles.filter((name) => !found.has(name)),
    texts: Object.fromEntries(
      pkiFiles.filter((name) => isText(name) && found.has(name)).map((name) => [name, found.get(name)]),
    ),
  }
}

/**
 * Returns the paths of a member's certificates on the worker's machine: `of` gives the files in the subdirectory of its
 * host. `shared` is the CA certificate for all hosts, for a host without its own. A relative directory starts at the
 * inventory.
 */
export function localPki({ file }: Inventory, directory: string, host: string) {
  const root = resolve(dirname(file), directory)
  return { root, of: (name: PkiFile) => join(root, host, name), shared: join(root, 'ca.crt') }
}

/** Reads the certificates for a host in a directory of the worker's machine. */
export async function readPkiOnWorker(
  inventory: Inventory,
  directory: string,
  host: string,
): Promise<PkiSeen> {
  const { of, shared } = localPki(inventory, directory, host)
  const read = async (name: PkiFile) => {
    const text = await readFile(of(name), 'utf8').catch(() => undefined)
    return text ?? (name === 'ca.crt' ? readFile(shared, 'utf8').catch(() => undefined) : undefined)
  }
  const all = await Promise.all(pkiFiles.map(async (name) => [name, await read(name)] as const))
  return {
    missing: all.flatMap(([name, text]) => (text === undefined ? [name] : [])),
    texts: Object.fromEntries(all.filter(([name, text]) => isText(name) && text !== undefined)),
  }
}

function isText(name: PkiFile): boolean {
  return name.endsWith('.crt')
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
