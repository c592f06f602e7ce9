import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { makeDirectory, replaceFile } from '../../../../disk/durable.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'
import { messageOf } from '../../../../dsl/util/text.ts'
import { ActionError } from '../../../common/failure.ts'

/** Copies the etcd binaries on this machine. etcd itself is copied last, so a directory that has it is complete. */
export function copyBinaries(from: string, to: string): void {
  const names = ['etcdctl', ...(existsSync(join(from, 'etcdutl')) ? ['etcdutl'] : []), 'etcd']
  for (const name of names) {
    const content = readFileSync(join(from, name))
    makeDirectory(to, 0o700)
    replaceFile(join(to, name), content, { mode: 0o755 })
  }
}

/** Copies the binaries of the worker's own machine out of Quorate's cache, if the inventory points there. */
export function keepCachedBinaries({ binDir, cachedBinDir }: EtcdLayout): void {
  if (cachedBinDir === undefined || existsSync(join(binDir, 'etcd'))) return
  try {
    copyBinaries(cachedBinDir, binDir)
  } catch (cause) {
    throw new ActionError(
      `The etcd binaries could not be copied from the cache ${cachedBinDir} to ${binDir}: ${messageOf(cause)}. Run \`quorate inventory discover\` for this cluster again, which installs them. See "Keep a managed cluster's binaries" in CHANGELOG.md.`,
      { cause },
    )
  }
}
