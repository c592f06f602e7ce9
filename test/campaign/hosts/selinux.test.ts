import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { createBinaryFinder } from '../../../lab/programs/binaries.ts'
import { describeCluster, editInventory } from '../../hosts/bare.ts'
import { approve } from '../../hosts/decisions.ts'
import { describeOnHosts, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'
import { untilLeaderless } from '../../support/recovery.ts'

/**
 * The lab's kernel does not run SELinux, so nothing is enforced. The labels, Debian's policy and the programs that
 * query and change it are real. Three programs refuse to work without the kernel's support, and are replaced:
 * `selinuxenabled` and `getenforce` by their answers, and `restorecon` by `setfiles`, which is the same binary.
 * Because the kernel labels no new file, `stat` reports the label that such a file would have inherited.
 */

const contexts = '/etc/selinux/default/contexts/files/file_contexts'

/** `setfiles` alone would skip files on an overlay, because their device differs from their directory's. */
const relabel = (paths: string): string => `find ${paths} | setfiles -m -f - ${contexts}`

const standIns = String.raw`set -e
cd /usr/local/sbin
printf '#!/bin/sh\n' >selinuxenabled
printf '#!/bin/sh\necho Enforcing\n' >getenforce
cat >restorecon <<'SCRIPT'
#!/bin/sh
options=
while [ "$1" != -- ]; do
  case $1 in -n | -v) options="$options $1" ;; -R) ;; *) echo "unexpected option $1" >&2; exit 2 ;; esac
  shift
done
shift
# The dry run is only asked about one directory, whose label is the policy's.
[ -z "$options" ] || exit 0
${relabel('"$@"')}
SCRIPT
cat >stat <<'SCRIPT'
#!/bin/sh
[ "$1 $2 $3" = '-c %C --' ] || exec /usr/bin/stat "$@"
path=$4
until label=$(/usr/bin/stat -c %C -- "$path" 2>/dev/null); do
  [ -e "$path" ] && [ "$path" != / ] || exit 1
  path=$(dirname "$path")
done
echo "$label"
SCRIPT
chmod +x selinuxenabled getenforce restorecon stat
mkdir -p /usr/local/lib /usr/local/bin
cp /opt/etcd/current/* /usr/local/bin
unit=$(systemctl show -P FragmentPath etcd)
if [ "$(hostname)" = h4 ]; then sed -i s,/opt/etcd/current,/usr/local/bin, "$unit"; else rm "$unit"; fi
systemctl daemon-reload
semanage fcontext -a -t container_var_lib_t '/var/lib/etcd(/.*)?'
${relabel('/etc/systemd /etc/etcd /usr/local')}
setfiles -m ${contexts} /var/lib`

describeOnHosts('hosts with an SELinux policy', () => {
  let world: HostsWorld
  const on = (host: string, script: string) => shell(world.lab, host, script)
  const run = (runbook: string, inputs: object = {}) => world.start(runbook, { cluster: 'demo', ...inputs })

  /** Returns the types of some files, after checking that `restorecon` would change none of them. */
  async function typesOf(host: string, paths: string): Promise<readonly string[]> {
    const read = `/usr/bin/stat -c %C ${paths} | cut -d : -f 3`
    const before = await on(host, read)
    expect(await on(host, `${relabel(`${paths} -prune`)} && ${read}`)).toBe(before)
    return before.split('\n')
  }
  const files =
    '$(readlink -f /usr/local/bin/etcd) /etc/systemd/system/etcd.service /etc/etcd/etcd.env /var/lib/etcd /var/lib/etcd/member/snap/db'
  const types = ['bin_t', 'systemd_unit_t', 'etc_t', 'container_var_lib_t', 'container_var_lib_t']

  beforeAll(async () => {
    world = await startHostsWorld({
      version: '3.5',
      uploads: ['3.6'],
      spares: 1,
      start: false,
      unitDirectory: '/etc/systemd/system',
      packages: ['selinux-policy-default', 'policycoreutils-python-utils'],
      prepare(lab) {
        describeCluster(
          { lab },
          { etcd: { binDir: '/usr/local/bin', versionsDir: '/usr/local/lib/quorate-etcd' } },
        )
        editInventory({ lab }, (source) => delete source.hosts['h4']?.['etcd'])
      },
    })
    for (const host of ['h1', 'h2', 'h3', 'h4']) {
      const { code, stderr } = await world.lab.run(host, ['sh', '-c', standIns], { timeoutMs: 600_000 })
      expect([code, stderr]).toEqual([0, expect.any(String)])
    }
    // A minimal installation has no semanage.
    await on('h2', 'rm /usr/sbin/semanage')
  })
  afterAll(() => world?.close())

  test('a new cluster gets the labels of the policy', async () => {
    await (await run('etcd-bootstrap', { stable: '1s' })).result()
    // etcd's own files would inherit their label from the data directory.
    expect(await typesOf('h1', files.replace(/ \S+$/, ''))).toEqual(types.slice(0, -1))
  })

  test('an upgrade labels the binaries, with or without semanage, also those that were staged before', async () => {
    const { version } = await createBinaryFinder().etcd('3.6')
    const staged = '/usr/local/lib/quorate-etcd/3.5.0'
    await on('h3', `mkdir -p ${staged} && cp /usr/local/bin/etcd ${staged} && ${relabel('/usr/local')}`)
    expect(await typesOf('h3', `${staged}/etcd`)).toEqual(['lib_t'])
    await (await run('etcd-rolling-upgrade', { version, soak: '1s', ask: false })).result()
    for (const host of ['h1', 'h2', 'h3'])
      expect(await typesOf(host, `/usr/local/lib/quorate-etcd/${version}/etcd*`)).toEqual(
        Array(3).fill('bin_t'),
      )
    expect(await typesOf('h3', `${staged}/etcd`)).toEqual(['bin_t'])
  })

  test('a moved member and the fence on its old host get the labels of the policy', async () => {
    await (await run('etcd-migrate-node', { member: 'etcd-1', to: 'h4', stable: '1s' })).result()
    expect(await typesOf('h4', files)).toEqual(types)
    expect(await typesOf('h1', '/etc/systemd/system/etcd.service.d/*')).toEqual(['systemd_unit_t'])
  })

  test('restored data gets the label of the policy, and a file keeps the label that an administrator chose', async () => {
    await (await run('etcd-backup')).result()
    await on('h3', 'chcon system_u:object_r:cert_t:s0 /etc/etcd/etcd.env')
    for (const host of ['h2', 'h3']) await world.lab.stopEtcd(host)
    await untilLeaderless(world)
    const restoring = await run('etcd-restore-snapshot', { stable: '1s' })
    await approve(restoring)
    await restoring.result()
    expect(await typesOf('h4', files)).toEqual(types)
    expect(await on('h3', '/usr/bin/stat -c %C /etc/etcd/etcd.env')).toContain(':cert_t:')
  })
})
