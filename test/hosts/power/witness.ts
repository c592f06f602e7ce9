import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { createEtcdClient, type EtcdClient } from '../../../lab/etcd-client.ts'
import { shell } from '../world.ts'
import { runKeys } from './direct-run.ts'
import type { PowerSite } from './site.ts'

/** Facts about the hosts, by name. Addresses, times and run IDs are replaced, so that labs can be compared. */
export type EndState = Readonly<Record<string, string>>

/** Asks every host for its member ID until `stop`, which returns the members that answered on two hosts at once. */
export function watchMembers({ endpoints }: PowerSite) {
  const clients = new Map<string, EtcdClient>()
  const twice = new Set<string>()
  const stopped = new AbortController()
  async function ask(endpoint: string): Promise<string | undefined> {
    const client = clients.get(endpoint) ?? createEtcdClient(endpoint)
    clients.set(endpoint, client)
    const status = await client.status().catch(() => undefined)
    if (status) return `${status.clusterId}/${status.memberId}`
    // The connection can hang for a minute after its host has lost its power.
    client.close()
    clients.delete(endpoint)
    return undefined
  }
  const latest: (string | undefined)[] = []
  const watching = endpoints.map(async (endpoint, at) => {
    while (!stopped.signal.aborted) {
      const member = (latest[at] = await ask(endpoint))
      // The other host's answer may be old, so it is asked again.
      const other = endpoints.find(
        (_, index) => index !== at && member !== undefined && latest[index] === member,
      )
      if (member !== undefined && other && (await ask(other)) === member) twice.add(member)
      await sleep(250)
    }
  })
  return {
    async stop(): Promise<readonly string[]> {
      stopped.abort()
      await Promise.allSettled(watching)
      for (const client of clients.values()) client.close()
      return [...twice]
    },
  }
}

const listDamage = String.raw`
cd /var/lib/quorate 2>/dev/null || exit 0
for try in jobs/*/*/; do [ -e "$try/reported" ] || grep -s -l '^0 ' "$try/code"; done | cut -d/ -f2 | sort | uniq -d | sed 's/$/ succeeded twice/'
find backups \( -name '*.json' -o -name '*.timeline' \) -empty -printf '%p is empty\n' 2>/dev/null
for manifest in backups/*.db.json; do
  [ ! -e "$manifest" ] || grep -q "$(sha256sum <"$(echo "$manifest" | sed 's/.json$//')" | cut -c 1-64)" "$manifest" ||
    echo "$manifest does not match its backup"
done`

/**
 * Returns the jobs that succeeded more than once, and the backups that are incomplete. A try with a `reported` marker
 * does not count: the run found it undone, as a boot undoes a stop.
 */
export async function findDamage({ lab }: PowerSite, hosts: readonly string[]): Promise<readonly string[]> {
  return (await Promise.all(hosts.map((host) => shell(lab, host, listDamage)))).filter(Boolean)
}

/** Returns the state and the last log lines of etcd on each host. */
export async function describeServices({ lab }: PowerSite, hosts: readonly string[]): Promise<string> {
  const script = 'hostname; systemctl status --no-pager --full --lines=3 etcd | cut -c 1-400'
  return (await Promise.all(hosts.map((host) => shell(lab, host, script)))).join('\n')
}

/** Describes each file but jobs, transfers and backups, which differ in every run. A member's data counts as one. */
const listFiles = String.raw`
echo "etcd.service	$(systemctl is-enabled etcd.service), $(systemctl is-active etcd.service)"
find /etc/etcd /etc/systemd/system /opt/etcd /usr/local /home/ops/.ssh /var/lib/etcd* $(find /var/lib/quorate -mindepth 1 -maxdepth 1 \( ! -empty -o -type f \) 2>/dev/null) \
  \( -name jobs -o -name backups -o -name transfers -o -name lost+found \) -prune -o -name member -prune -printf '%p\tdata of %u\n' \
  -o -type f -size -9 -printf '%p\t%m %u ' -exec sh -c 'tr "\n\t" "  " <"$0"; echo' {} \; \
  -o -type f -printf '%p\t%m %u %s bytes\n' -o -printf '%p\t%y %m %u %l\n' 2>/dev/null
true`

/** Reads the files of the hosts, their etcd services and the inventory. */
export async function readState({ lab }: PowerSite, hosts: readonly string[]): Promise<EndState> {
  const general = (text: string): string =>
    text
      .replaceAll(`10.87.${lab.number}.`, '10.87.N.')
      .replaceAll(`=lab-${lab.number}`, '=lab-N')
      .replaceAll(/(\.sum\t\d+ \w+) \d+ \d+/g, '$1 CHECKSUM')
      .replaceAll(/\d{4}-\d\d-\d\d [\d:.]+/g, 'TIME')
      .replaceAll(runKeys, 'RUN')
      .replaceAll(/"?\b[\da-f]{12,}\b"?/g, 'ID')
      .replaceAll(/\d{4}-?\d\d-?\d\dT[\d:.-]+Z/g, 'TIME')
  const state: Record<string, string> = { inventory: general(readFileSync(lab.inventory, 'utf8')) }
  const listings = await Promise.all(hosts.map((host) => shell(lab, host, listFiles)))
  for (const [index, host] of hosts.entries())
    for (const line of general(listings[index] ?? '')
      .split('\n')
      .toSorted()) {
      const [path, fact = ''] = line.trimEnd().split('\t')
      // Two files with the same general name must not count as one.
      const name = `${host} ${path}`
      state[name] = name in state ? `${state[name]} AND ${fact}` : fact
    }
  return state
}

/** Returns the facts that differ. */
export function changesBetween(before: EndState, after: EndState): EndState {
  const names = Object.keys({ ...before, ...after }).filter((name) => before[name] !== after[name])
  return Object.fromEntries(names.map((name) => [name, after[name] ?? 'removed']))
}

/** Changes that may remain after a rollback. */
const keptByRollback = [
  // Copies of data and staged binaries are never deleted by a rollback, but by etcd-clean-up.
  /^\w+ \/var\/lib\/(etcd\.quorate-RUN|quorate\/database_var_lib_etcd\.quorate-RUN)/,
  // So are the PID file and the log of a temporary etcd.
  /^\w+ \/var\/lib\/quorate\/throwaway($|\/RUN\.)/,
  // The note of a stop is ignored once the member's data has changed.
  /^\w+ \/var\/lib\/quorate\/stopped_/,
  // A spare may keep empty directories, and is fenced if it was about to start.
  /^h[45] (\/etc\/etcd|\/var\/lib\/etcd|\/var\/lib\/quorate\/fenced_\w+|\/etc\/systemd\/system\/etcd\.service\.d.*)$/,
]

/** Returns how a run's changes differ from those of the clean run or, without one, from none. */
export function unexplained(changes: EndState, clean: EndState | undefined): readonly string[] {
  const isAllowed = (name: string) => clean === undefined && keptByRollback.some((rule) => rule.test(name))
  return Object.keys(changesBetween(clean ?? {}, changes))
    .filter((name) => !isAllowed(name))
    .map((name) => `${name} is ${changes[name] ?? 'unchanged'} instead of ${clean?.[name] ?? 'unchanged'}`)
}
