import { z } from 'zod'
import { shellScript } from '../../../common/shell-script.ts'
import { defineAction, type ActionContext } from '../../../engine/action/action.ts'
import { newCluster } from './inputs.ts'
import { yes } from '../../../common/answer.ts'
import { checkHostNeeds } from '../../../host/inspect/host-needs.ts'
import { systemdUnitOf } from '../../access/managers/systemd.ts'
import { allHosts, onMemberHosts } from './preconditions.ts'
import { unitText } from './unit-text.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { runScript } from '../../access/host/etcd-host.ts'
import { readOutput, succeeds } from '../../access/host/ask.ts'
import { waitForAll } from '../../../common/on-every-host.ts'
import { memberOn } from '../../../common/look-up.ts'

/** The directory for units installed by the administrator. Source: systemd.unit(5), "Unit File Load Path". */
const directory = '/etc/systemd/system'

export const bootstrapUnit = defineAction({
  name: 'etcd.bootstrap.unit',
  title: 'install a systemd unit for etcd',
  doc: "Installs a systemd unit for etcd on every member's host and every spare listed in `users`. Skips hosts that do not use systemd or already have a unit with the same name. The unit restarts etcd on failure and runs etcd with minimal privileges. Does not change an existing unit.",
  effect: 'change',
  needs: ['host', 'process'],
  subject: ['cluster'],
  input: newCluster.extend({
    users: z.record(z.string(), z.string()).describe('The user that etcd runs as, by host').default({}),
  }),
  output: z.strictObject({
    installedOn: z.array(z.string()).describe('The hosts on which the unit was installed'),
  }),
  example: { cluster: 'demo', users: { 'host-1': 'etcd' } },
  preconditions: [
    onMemberHosts(
      'unit-writable',
      `On every host that uses systemd, the unit exists or ${directory} is writable.`,
      async ({ remote, layout }) => {
        const unit = systemdUnitOf(layout.service)
        if (unit === undefined || (await hasUnit(remote, unit))) return yes
        return checkHostNeeds(remote, { programs: ['systemctl'], writable: [directory] })
      },
    ),
  ],
  run: async ({ cluster, users }, context) => {
    const installed = await waitForAll(
      unitsOf(cluster, context)
        .filter(({ host }) => host.name in users || memberOn(host.cluster, host.name) !== undefined)
        .map(async ({ host, unit, path, mark }) => {
          const { name, remote, layout } = host
          if (!(await succeeds(remote, 'test', '-e', mark)) && (await hasUnit(remote, unit))) return []
          const stdin = unitText(cluster, layout, users[name] || 'etcd')
          await runScript(host, installScript, ['unit', path, mark], { stdin })
          return [name]
        }),
    )
    return { installedOn: installed.flat() }
  },
})

export const bootstrapUnitRemove = defineAction({
  name: 'etcd.bootstrap.unit.remove',
  title: 'remove the systemd units',
  doc: 'Reverts etcd.bootstrap.unit: removes only the etcd units that this run installed.',
  effect: 'change',
  needs: ['host', 'process'],
  subject: ['cluster'],
  input: newCluster,
  output: z.strictObject({ done: z.boolean().describe('Always true') }),
  example: { cluster: 'demo' },
  run: async ({ cluster }, context) => {
    await waitForAll(
      unitsOf(cluster, context).map(({ host, unit, path, mark }) =>
        runScript(host, removeScript, ['unit', path, mark, unit]),
      ),
    )
    return { done: true }
  },
})

/**
 * Returns the units of the hosts that use systemd. `mark` is a marker file showing that this run installed the unit.
 */
function unitsOf(cluster: string, context: ActionContext) {
  return allHosts(cluster, context).flatMap((host) => {
    const unit = systemdUnitOf(host.layout.service)
    const path = `${directory}/${unit}`
    return unit === undefined ? [] : [{ host, unit, path, mark: `${path}.quorate-${context.run.key}` }]
  })
}

/** Returns true if systemd has a unit with this name, even if it is masked. */
export const hasUnit = async (host: RemoteHost, unit: string): Promise<boolean> =>
  (await readUnitProperty(host, unit, 'LoadState')) !== 'not-found'

export async function readUnitProperty(host: RemoteHost, unit: string, name: string): Promise<string> {
  const script = 'systemctl show --property="$1" -- "$2"'
  const output = await readOutput(host, `The unit ${unit}`, script, [name, unit])
  return output.trim().replace(`${name}=`, '')
}

const unitFunctions = shellScript('host/systemd/flush-function.sh')

/** Arguments: unit path, marker file. */
const installScript = String.raw`${unitFunctions}
make_marker "$2" && cat >"$1.quorate-new" && chmod 0644 "$1.quorate-new" && commit "$1.quorate-new" "$1" && systemctl daemon-reload
`

/** Arguments: unit path, marker file, unit name. */
const removeScript = String.raw`${unitFunctions}
[ -e "$2" ] || exit 0
systemctl disable "$3" 2>/dev/null
remove_entry "$1" "$1.d/90-quorate-fence.conf" || exit 1
rmdir "$1.d" 2>/dev/null
flush_links && remove_entry "$2" && systemctl daemon-reload
`
