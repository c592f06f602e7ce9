import { execFileSync } from 'node:child_process'
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseDocument } from 'yaml'
import type { World } from './world.ts'

export function editInventory(file: string, path: readonly string[], value: unknown): void {
  const document = parseDocument(readFileSync(file, 'utf8'))
  document.setIn(path, value)
  writeFileSync(`${file}.new`, String(document))
  renameSync(`${file}.new`, file)
}

/** Restores the stopped members as a managing program does: with plain etcdutl, and without raising the revision. */
export async function restoreByHand({ lab }: World, snapshot: string, token?: string): Promise<void> {
  const members = lab.hosts.map(({ layout }) => {
    const text = readFileSync(layout.environment, 'utf8')
    const setting = (name: string) => new RegExp(`^ETCD_${name}=["']?([^"'\\n]*)`, 'm').exec(text)?.[1] ?? ''
    return { layout, setting }
  })
  for (const { layout, setting } of members) {
    rmSync(layout.dataDir, { recursive: true })
    const flags = [
      `--data-dir=${layout.dataDir}`,
      `--name=${setting('NAME')}`,
      `--initial-cluster=${setting('INITIAL_CLUSTER')}`,
      `--initial-advertise-peer-urls=${setting('INITIAL_ADVERTISE_PEER_URLS')}`,
      `--initial-cluster-token=${token ?? setting('INITIAL_CLUSTER_TOKEN')}`,
    ]
    execFileSync(join(layout.bin, 'etcdutl'), ['snapshot', 'restore', snapshot, ...flags], { stdio: 'pipe' })
  }
  await Promise.all(lab.hosts.map(({ name }) => lab.run(name, 'etcd-start')))
}
