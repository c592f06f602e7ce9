import { createHosts, type Hosts } from '../../activities/host/ssh/hosts.ts'
import { closeAfter } from '../../dsl/util/attempt.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { checkAll } from '../check-all.ts'
import { type DoctorFinding, findingsOf } from './finding.ts'
import { endpointsOf } from '../../dsl/inventory/sections.ts'

const { ok, problem, warning } = findingsOf('hosts')

/** Logs in to each host and checks, with a job's privileges, that the work directory is writable. Changes nothing. */
export async function checkHosts(
  inventory: Inventory,
  names: readonly string[],
  say: (line: string) => void,
): Promise<readonly DoctorFinding[]> {
  const hosts = createHosts(inventory)
  const isManaged = new Set(
    Object.values(inventory.clusters).flatMap((cluster) =>
      Object.entries(endpointsOf(cluster)).flatMap(([host, { needsRoot }]) => (needsRoot ? host : [])),
    ),
  )
  const check = (name: string) => checkHost(hosts, name, isManaged.has(name))
  const found = await closeAfter(hosts, () => checkAll(names, { noun: 'hosts', say }, check))
  const problems = found.filter((finding) => finding !== undefined)
  const well = names.length - problems.length
  const summary = ok(`Hosts with working login and a writable work directory: ${well} of ${names.length}.`)
  return well > 0 || names.length === 0 ? [summary, ...problems] : problems
}

async function checkHost(hosts: Hosts, name: string, needsRoot: boolean): Promise<DoctorFinding | undefined> {
  const host = hosts.host(name)
  try {
    const argv = ['sh', '-c', script, 'doctor', host.workDir]
    const { code, stderr } = await host.exec({ argv, privileged: true, reads: true, timeoutMs: 15_000 })
    if (code === 0 || (code === notRoot && !needsRoot)) return undefined
    if (code === notRoot)
      return warning(
        `${name}: commands do not run as root, so stopping or starting etcd may fail.`,
        'Set ssh.sudo in the inventory.',
      )
    return code === unwritable
      ? problem(`${name}: ${host.workDir} is not writable.`, 'Set ssh.sudo or fix workDir in the inventory.')
      : problem(
          `${name}: the shell exited with code ${code}: ${stderr.trim().slice(-300)}`,
          'Allow the user to run `sudo sh`, or fix ssh.sudo in the inventory.',
        )
  } catch (error) {
    return problem(`${name}: ${messageOf(error)}`, `Fix this, then run \`quorate doctor --host ${name}\`.`)
  }
}

const [unwritable, notRoot] = [73, 77]

/** Jobs create the directory if it is missing, so the script checks the nearest existing ancestor. */
const script = String.raw`
dir=$1
until [ -e "$dir" ]; do dir=$(dirname -- "$dir"); done
[ -d "$dir" ] && [ -w "$dir" ] || exit ${unwritable}
[ "$(id -u)" = 0 ] || exit ${notRoot}
`
