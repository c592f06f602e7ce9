import { z } from 'zod'
import { defineAction } from '../../engine/action/action.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { hasUnit } from './check.ts'
import { onEveryHost } from '../../common/on-every-host.ts'
import { yes } from '../../common/answer.ts'
import { checkHostNeeds } from '../../host/inspect/host-needs.ts'
import { systemdUnitOf } from '../managers/systemd.ts'
import { onMemberHosts } from './preconditions.ts'
import { unitText } from './unit-text.ts'

/** The directory for units of the administrator. Source: systemd.unit(5), "Unit File Load Path". */
const directory = '/etc/systemd/system'

const input = { cluster: z.string().describe('The cluster to create') }

export const bootstrapUnit = defineAction({
  name: 'etcd.bootstrap.unit',
  title: 'install a systemd unit for etcd',
  doc: "Installs a systemd unit for etcd on every member's host that uses systemd and has no unit of that name. The unit restarts etcd after a failure and confines it to what it needs. Does not change an existing unit.",
  effect: 'change',
  subject: ['cluster'],
  input: z.strictObject({
    ...input,
    users: z.record(z.string(), z.string()).describe('The user that etcd runs as, by host').default({}),
  }),
  output: z.strictObject({ installedOn: z.array(z.string()).describe('Hosts that got the unit') }),
  example: { cluster: 'demo', users: { 'host-1': 'etcd' } },
  preconditions: [
    onMemberHosts(
      {
        name: 'unit-writable',
        requires: `A host with systemd has the unit, or ${directory} can be written.`,
      },
      async ({ cluster, host }, context) => {
        const unit = systemdUnitOf(layoutOn(clusterNamed(context.inventory, cluster), host).service)
        if (unit === undefined || (await hasUnit(context.host(host), unit))) return yes
        return checkHostNeeds(context.host(host), { programs: ['systemctl'], writable: [directory] })
      },
    ),
  ],
  run: async ({ cluster: name, users }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const installed = await onEveryHost(cluster, async (host) => {
      const layout = layoutOn(cluster, host)
      const unit = systemdUnitOf(layout.service)
      if (unit === undefined) return []
      const remote = context.host(host)
      const mark = `${directory}/${unit}.quorate-${context.run.key}`
      const argv = ['test', '-e', mark]
      const own = (await remote.exec({ reads: true, argv, privileged: true })).code === 0
      if (!own && (await hasUnit(remote, unit))) return []
      const text = unitText({ cluster: name, layout, user: users[host] || 'etcd' })
      const words = [`${directory}/${unit}`, mark]
      await remote.job(
        jobKey(context),
        { argv: ['sh', '-c', installScript, 'unit', ...words], stdin: text },
        { signal: context.signal },
      )
      return [host]
    })
    return { installedOn: installed.flat() }
  },
})

export const bootstrapUnitRemove = defineAction({
  name: 'etcd.bootstrap.unit.remove',
  title: 'remove the systemd units again',
  doc: 'Reverts etcd.bootstrap.unit: removes the units for etcd that this run installed, and no others.',
  effect: 'change',
  subject: ['cluster'],
  input: z.strictObject(input),
  output: z.strictObject({ done: z.boolean().describe('Always true') }),
  example: { cluster: 'demo' },
  run: async ({ cluster: name }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    await onEveryHost(cluster, async (host) => {
      const unit = systemdUnitOf(layoutOn(cluster, host).service)
      if (unit === undefined) return
      const path = `${directory}/${unit}`
      const words = [path, `${path}.quorate-${context.run.key}`, unit]
      const argv = ['sh', '-c', removeScript, 'unit', ...words]
      await context.host(host).job(jobKey(context), { argv }, { signal: context.signal })
    })
    return { done: true }
  },
})

/** Arguments: path of the unit, mark. The mark is a file that shows that this run installed the unit. */
const installScript = String.raw`
: >"$2" && cat >"$1.quorate-new" && chmod 0644 "$1.quorate-new" && mv "$1.quorate-new" "$1" && systemctl daemon-reload
`

/** Arguments: path of the unit, mark, name of the unit. */
const removeScript = String.raw`
[ -e "$2" ] || exit 0
systemctl disable "$3" 2>/dev/null
rm -f "$1" "$2" "$1.d/90-quorate-fence.conf" && { rmdir "$1.d" 2>/dev/null; systemctl daemon-reload; }
`
