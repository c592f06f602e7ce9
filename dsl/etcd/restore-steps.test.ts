import { expect, test } from '@jest/globals'
import { managerNames, managingPrograms } from './managers.ts'

const stepsOf = (by: (typeof managerNames)[number], dataDirs?: string[], token = 'a.db.token') =>
  managingPrograms[by].restore('a.db', token, dataDirs)

test.each([
  ['talos', 'wipe=ETCD', 'copy /var/lib/etcd - >'],
  ['talos', 'wipe=EPHEMERAL', 'copy /var - >'],
  ['k3s', '--cluster-reset ', 'cp -a DATA_DIR/server '],
  ['rke2', '--cluster-reset ', 'cp -a DATA_DIR/server '],
  ['other', 'etcdutl snapshot restore', 'mv -T DIRECTORY '],
] as const)('%s: "%s" comes after "%s"', (by, replacing, saving) => {
  const at = (command: string) => stepsOf(by).findIndex((step) => step.includes(command))
  expect(at(saving)).toBeGreaterThanOrEqual(0)
  expect(at(replacing)).toBeGreaterThan(at(saving))
})

test.each(managerNames)('%s: no step deletes files, or overwrites an archive', (by) => {
  for (const step of stepsOf(by)) {
    expect(step).not.toMatch(/\brm |killall/)
    expect(step.includes('>')).toBe(step.includes('set -C;'))
  }
})

test.each([
  ['k3s', ['/data/server/db/etcd', '/data/server/db/etcd'], 'K3S_TOKEN', '/data'],
  ['rke2', ['/a/server/db/etcd', '/b/server/db/etcd'], 'RKE2_TOKEN', 'DATA_DIR'],
  ['rke2', ['/a b/server/db/etcd'], 'RKE2_TOKEN', 'DATA_DIR'],
  ['k3s', [], 'K3S_TOKEN', 'DATA_DIR'],
] as const)('%s with %j is reset with %s in %s', (by, dataDirs, variable, root) => {
  const steps = stepsOf(by, [...dataDirs]).join('\n')
  expect(steps).toContain(
    `${variable}="$(cat /root/a.db.token)" ${by} server --cluster-reset --cluster-reset-restore-path=/root/a.db --data-dir=${root} --server= `,
  )
  expect(steps).toContain(`mv -T ${root}/server/db ${root}/server/db.before-a;`)
})

test('each export has a cluster token of its own', () => {
  const tokenOf = (file: string) =>
    /--initial-cluster-token (\S+)/.exec(managingPrograms.other.restore(file, '').join('\n'))?.[1]
  expect([tokenOf('a-r7-01.db'), tokenOf('a-r7-02.db')]).toEqual(['quorate-a-r7-01', 'quorate-a-r7-02'])
})
