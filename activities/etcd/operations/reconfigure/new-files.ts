import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { listLocalPrograms, throwUnreadable } from '../../config/binaries/programs.ts'
import { tlsFlags, type TlsUse, tlsUses, withChanges } from './certificate-settings.ts'
import { secrets } from '../../../common/redact/secrets.ts'
import { certificateBlocks } from '../../../common/pem.ts'
import type { Changes } from '../../config/formats/changes.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'
import { findTlsPaths } from '../../config/files/mounts.ts'
import { readWrittenSettings } from '../../config/files/settings-on-host.ts'

/** A new TLS file for a host. */
export interface NewFile {
  /** Path on the worker's machine. */
  readonly from: string
  /** Path on the host, from the settings in `flags`. */
  readonly to: string
  readonly flags: readonly string[]
  readonly bytes: Buffer
}

/** Returns a host's settings before and after the changes, with TLS file paths translated to paths on the host. */
export async function readTlsPaths({ remote, layout }: EtcdHost, changes: Changes) {
  const written = (await readWrittenSettings(remote, layout)) ?? new Map<string, string>()
  const now = await findTlsPaths(remote, layout, written)
  return { now, next: await findTlsPaths(remote, layout, withChanges(written, changes)) }
}

/**
 * Finds the new files for a host in DIRECTORY/HOST on the worker's machine. Each file is named after either the file
 * that it replaces or its setting, such as `peer-cert-file`.
 */
export async function readNewFiles(
  directory: string,
  host: string,
  settings: ReadonlyMap<string, string>,
): Promise<{ readonly files: readonly NewFile[]; readonly problems: readonly string[] }> {
  const place = join(directory, host)
  const names = await listLocalPrograms(place)
  if (!names || names.length === 0)
    return {
      files: [],
      problems: [
        `The directory ${place} with files for ${host} is missing or empty. If ${host} keeps its certificates, copy them there.`,
      ],
    }
  const wanted = tlsFlags.flatMap((flag) => {
    const path = settings.get(flag)
    return path === undefined || path === '' ? [] : [{ flag, path }]
  })
  const expected = [...new Set(wanted.map(({ path }) => basename(path)))].join(' or ')
  const files: NewFile[] = []
  const problems: string[] = []
  for (const name of names.toSorted()) {
    const from = join(place, name)
    const exact = wanted.filter(({ flag }) => flag === name)
    const alike = exact.length > 0 ? exact : wanted.filter(({ path }) => basename(path) === name)
    const paths = [...new Set(alike.map(({ path }) => path))]
    const [to] = paths
    if (to === undefined)
      problems.push(
        `${from} does not match any etcd setting on ${host}. Rename it to ${expected || 'the name of a file in a TLS setting'}.`,
      )
    else if (paths.length > 1)
      problems.push(
        `${from} could replace ${paths.join(' or ')}. Name the files after their settings, such as ${alike[0]?.flag}.`,
      )
    else {
      const bytes = await readFile(from).catch((error: unknown) => throwUnreadable(from, error))
      files.push({ from, to, flags: alike.map(({ flag }) => flag), bytes })
    }
  }
  return { files, problems }
}

/** The server or peer TLS files of a host. Missing files are omitted. */
export interface HeldTls {
  /** The host's own certificate, followed by any intermediates. */
  readonly chain?: readonly X509Certificate[]
  readonly authorities?: readonly X509Certificate[]
  readonly key?: KeyObject
}

/** Parses the PEM contents of TLS settings, keyed by flag. If a file is invalid, throws an `Error` naming its flag. */
export function readTls(
  texts: ReadonlyMap<string, Buffer | string>,
): Readonly<Record<TlsUse['name'], HeldTls>> {
  const [server, peer] = tlsUses.map(({ cert, key, ca }) => {
    const [chain, own, authorities] = [cert, key, ca].map((flag) => texts.get(flag))
    return {
      ...(chain !== undefined && { chain: parseCertificates(chain, cert) }),
      ...(authorities !== undefined && { authorities: parseCertificates(authorities, ca) }),
      ...(own !== undefined && { key: keyIn(own, key) }),
    }
  })
  return { server: server ?? {}, peer: peer ?? {} }
}

/** Parses the certificates in a PEM string. `setting` is used in error messages. */
export function parseCertificates(pem: Buffer | string, setting: string): readonly X509Certificate[] {
  const found = certificateBlocks(pem.toString('latin1'))
  if (found.length === 0) throw new Error(`the file for ${setting} contains no PEM certificate`)
  try {
    return found.map((block) => new X509Certificate(block))
  } catch {
    throw new Error(`the file for ${setting} contains an invalid certificate`)
  }
}

function keyIn(pem: Buffer | string, setting: string): KeyObject {
  secrets.addLines(`the key of ${setting}`, pem.toString('latin1'))
  try {
    return createPrivateKey(typeof pem === 'string' ? pem : { key: pem })
  } catch {
    throw new Error(`the file for ${setting} contains no valid private key`)
  }
}
