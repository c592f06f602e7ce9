import { execFileSync } from 'node:child_process'
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parseDocument } from 'yaml'
import type { World } from './world.ts'

export function editInventory(file: string, path: readonly string[], value: unknown): void {
  const document = parseDocument(readFileSync(file, 'utf8'))
  document.setIn(path, value)
  writeFileSync(`${file}.new`, String(document))
  renameSync(`${file}.new`, file)
}

const membersOf = ({ lab }: World) =>
  lab.hosts.map(({ layout }) => {
    const text = readFileSync(layout.environment, 'utf8')
    const setting = (name: string) => new RegExp(`^ETCD_${name}=["']?([^"'\\n]*)`, 'm').exec(text)?.[1] ?? ''
    return { layout, setting }
  })

const startAll = ({ lab }: World) => Promise.all(lab.hosts.map(({ name }) => lab.run(name, 'etcd-start')))

/** Restores the stopped members with the commands that an export printed, filling in only their placeholders. */
export async function restoreAsPrinted(
  world: World,
  { path, instructions }: { readonly path: string; readonly instructions: readonly string[] },
): Promise<void> {
  const commands = instructions.flatMap((step) => /: ((?:mv|etcdutl) .*)$/.exec(step)?.[1] ?? [])
  for (const { layout, setting } of membersOf(world)) {
    const script = commands
      .join(' && ')
      .replace('NAME=PEER_URL,…', setting('INITIAL_CLUSTER'))
      .replace('PEER_URL', setting('INITIAL_ADVERTISE_PEER_URLS'))
      .replace('NAME', setting('NAME'))
      .replaceAll('DIRECTORY', layout.dataDir)
    const env = { PATH: `${layout.bin}:${process.env['PATH']}` }
    execFileSync('sh', ['-c', script], { cwd: dirname(path), env, stdio: 'pipe' })
  }
  await startAll(world)
}

/** Restores the stopped members as a managing program does: with plain etcdutl, and without raising the revision. */
export async function restoreByHand(world: World, snapshot: string, token?: string): Promise<void> {
  for (const { layout, setting } of membersOf(world)) {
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
  await startAll(world)
}
