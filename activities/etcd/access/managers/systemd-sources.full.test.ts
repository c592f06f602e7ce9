import { spawnSync } from 'node:child_process'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { type EtcdProcesses, startEtcd } from '../../../../test/support/etcd-processes.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { layoutOn } from '../client/look-up.ts'

/** Replaces systemd, whose restart cannot be timed. It reports the control group `$before` first, then `$after`. */
const script = `systemctl() {
  case $2 in
    --property=ControlGroup) [ "$after" != fails ] && echo "ControlGroup=$after" ;;
    --property=*) echo "ControlGroup=$before" ;;
  esac
}
${shellScript('etcd/access/managers/systemd/sources.sh')}`

const describeOnLinux = process.platform === 'linux' ? describe : describe.skip

describeOnLinux('a running etcd', () => {
  let etcd: EtcdProcesses
  beforeAll(async () => void (etcd = await startEtcd({ size: 1 })))
  afterAll(() => etcd?.end())

  test.each([
    ['is in its unit without a second question', '/', 'fails', false, 0],
    ['is in its unit if systemd has just restarted it', '', '/', false, 0],
    ['is outside a stopped unit', '', '', true, 0],
    ['is outside a unit that runs something else', '/other.service', '/other.service', true, 0],
    ['is not judged if systemd does not respond', '', 'fails', false, 1],
  ])('%s', (_, before, after, outside, code) => {
    const words = ['etcd.service', layoutOn(etcd.inventory, 'a').dataDir, '', 'etcd', 'false']
    const env = { ...process.env, before, after }
    const { stdout, status } = spawnSync('sh', ['-c', script, 'sh', ...words], { encoding: 'utf8', env })
    expect(stdout).toContain('\u001Eprocess ')
    expect([stdout.includes('\u001Eoutside '), status]).toEqual([outside, code])
  })
})
