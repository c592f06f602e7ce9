import { dirname } from 'node:path/posix'
import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { hasUnit, readUnitProperty } from './unit.ts'
import { newCluster, pkiInputs } from './inputs.ts'
import { checkHostNeeds } from '../../../host/inspect/host-needs.ts'
import { noClusterYet, onMemberHosts } from './preconditions.ts'
import { uploadPki, hasLocalPki } from './pki.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { systemdUnitOf } from '../../access/managers/systemd.ts'
import { type EtcdHost, memberHosts, runScript, etcdHost } from '../../access/host/etcd-host.ts'
import { waitForAll } from '../../../common/on-every-host.ts'
import { versionDirectory } from '../../config/binaries/can-stage.ts'
import { clusterNamed } from '../../../common/look-up.ts'

export const bootstrapPrepare = defineAction({
  name: 'etcd.bootstrap.prepare',
  title: 'prepare the hosts for a new cluster',
  doc: "Creates what etcd needs for its first start on every member's host: the user, an empty data directory with mode 0700, the parent of a separate WAL directory and the configuration directory. Also creates binDir as a symbolic link to the version's directory. Uploads the certificates if `pkiFrom` is set; the keys are readable only by the etcd user. Leaves anything that already exists unchanged. Keeps a copy of each certificate file that it replaces.",
  effect: 'change',
  needs: ['host', 'process'],
  subject: ['cluster'],
  input: newCluster.extend({
    version: z.string().default('').describe('The version to link binDir to, if binDir does not exist'),
    user: z
      .string()
      .default('')
      .describe(
        'The user that etcd runs as. Defaults to the user of an existing systemd unit, or otherwise "etcd". Without systemd, "etcd" is used only if that user exists',
      ),
    ...pkiInputs,
  }),
  output: z.strictObject({
    users: z
      .record(z.string(), z.string())
      .describe('The user that etcd will run as, by host. Empty if etcd runs as the user who starts it'),
  }),
  example: { cluster: 'demo' },
  timeoutMs: 300_000,
  preconditions: [
    noClusterYet,
    onMemberHosts(
      'places-writable',
      'The data and configuration directories are writable.',
      ({ remote, layout }) =>
        checkHostNeeds(remote, { writable: [layout.dataDir, dirname(layout.config.path)] }),
    ),
  ],
  run: async ({ cluster, version, user, ...places }, context) => {
    const spares = clusterNamed(context.inventory, cluster)
      .spares.map((host) => etcdHost({ cluster, host }, context))
      .filter((host) => hasLocalPki(host, places))
    const prepare = async (host: EtcdHost) => {
      const { dataDir, walDir = '', config, binDir } = host.layout
      const versioned = version === '' || spares.includes(host) ? '' : versionDirectory(host, version)
      const account = user || (await findCustomaryUser(host))
      const words = [account, dataDir, dirname(config.path), binDir, versioned, walDir]
      const { stdout } = await runScript(host, prepareScript, ['prepare', ...words])
      const owner = stdout.trim().split('\n').at(-1) ?? ''
      if (places.pkiFrom !== '') await uploadPki(host, places, owner)
      return [host.name, owner] as const
    }
    const users = await waitForAll([...memberHosts(cluster, context), ...spares].map(prepare))
    return { users: Object.fromEntries(users) }
  },
})

/**
 * Returns the default user for etcd. Under systemd, this is the user of the existing unit (root if it specifies none),
 * or `etcd` if there is no unit. Without systemd, returns "?" to let `prepareScript` choose.
 */
async function findCustomaryUser({ remote, layout }: EtcdHost): Promise<string> {
  const unit = systemdUnitOf(layout.service)
  if (unit === undefined) return '?'
  return (await hasUnit(remote, unit)) ? (await readUnitProperty(remote, unit, 'User')) || 'root' : 'etcd'
}

const prepareScript = shellScript('etcd/operations/bootstrap/prepare.sh')
