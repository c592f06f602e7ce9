import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from './until.ts'
import { leaderNow, membersNow, whoIsWhere, withClient, type World } from './world.ts'

/**
 * Corrupts a value in the databases of the given hosts, as a faulty disk might, without etcd noticing. Writes a new key
 * with "the right value", changes it to "the wrong value" on those hosts, and returns the key.
 */
export async function corruptValue(world: World, ...hosts: readonly string[]): Promise<string> {
  const key = `held/${Math.random()}`
  await withClient(world, (client) => client.putAll([[key, 'the right value']]))
  for (const host of hosts) await corruptOn(world, host)
  return key
}

/** Changes "the right value" to "the wrong value" in one host's database. */
export async function corruptOn({ lab }: Pick<World, 'lab'>, host: string): Promise<void> {
  const file = join(lab.host(host).layout.dataDir, 'member/snap/db')
  const [right, wrong] = ['the right value', 'the wrong value'].map((text) => Buffer.from(text))
  if (!right || !wrong) throw new Error('impossible')
  const hasKey = () => readFileSync(file).includes(right)
  // etcd replays its log at startup, so the key must be in the database before etcd stops.
  await until(`${host} to have the key in its database`, hasKey)
  await lab.run(host, 'etcd-stop')
  const database = readFileSync(file)
  for (let at = database.indexOf(right); at >= 0; at = database.indexOf(right, at + 1))
    wrong.copy(database, at)
  writeFileSync(file, database)
  await lab.run(host, 'etcd-start')
}

/** Reads a key from each member's own database. Skips members that do not respond. */
export async function valuesOf(world: World, key: string): Promise<readonly string[]> {
  const read = ['get', '--print-value-only', '--consistency=s', key]
  const results = await Promise.all(world.lab.hosts.map(({ name }) => etcdctl(world, name, read)))
  return results.flatMap(({ code, output }) => (code === 0 ? [output.trim()] : []))
}

/** Transfers leadership to a member. */
export async function makeLeader(world: World, member: string): Promise<void> {
  const endpoint = [...whoIsWhere(world).members].find(([, name]) => name === member)?.[0]
  const id = (await membersNow(world)).find((one) => one.endpoint === endpoint)?.memberId ?? ''
  await until(`${member} to lead`, async () => {
    const leader = await leaderNow(world)
    if (leader !== member) await etcdctl(world, whoIsWhere(world).hosts[leader] ?? '', ['move-leader', id])
    return leader === member
  })
}

/** Runs etcdctl on a host for the host's own member. */
export function etcdctl({ lab }: World, host: string, words: readonly string[]) {
  const { address, clientPort } = lab.host(host)
  return lab.run(host, 'etcdctl', ['--endpoints', `${address}:${clientPort}`, ...words])
}
