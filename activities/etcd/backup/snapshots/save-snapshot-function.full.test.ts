import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { createBinaryFinder } from '../../../../lab/programs/binaries.ts'
import { type EtcdProcesses, startEtcd } from '../../../../test/support/etcd-processes.ts'
import { shellScript } from '../../../common/shell-script.ts'

let etcd: EtcdProcesses
let directory: string
beforeEach(async () => {
  etcd = await startEtcd({ size: 1, minor: '3.6' })
  directory = mkdtempSync(join(tmpdir(), 'quorate-saving-'))
})
afterEach(async () => {
  await etcd.end()
  rmSync(directory, { recursive: true })
})

const script = `${shellScript('etcd/backup/snapshots/save-snapshot-function.sh')}
save_snapshot "$1" "http://127.0.0.1:$2" 127.0.0.1 "$2" "$3/part" --dial-timeout=5m && mv "$3/part" "$3/saved"`

async function save(shell: string, text = script) {
  const { etcdctl } = await createBinaryFinder().etcd('3.6')
  const words = [dirname(etcdctl), String(etcd.inventory.etcd['a']?.clientPort), directory]
  return spawnSync(shell, ['-c', text, 'save', ...words], { encoding: 'utf8', timeout: 25_000 })
}

test.each(['sh', 'bash'])(
  '%s saves a snapshot, and does not report the end of its watcher',
  async (shell) => {
    const { status, stderr } = await save(shell)
    expect(status).toBe(0)
    expect(stderr).not.toMatch(/Killed|Terminated/)
    expect(statSync(join(directory, 'saved')).size % 512).toBe(32)
  },
)

test('etcdctl is ended when the member is dead, and no file remains', async () => {
  await etcd.stop('a')
  const { status, stderr } = await save('sh')
  expect(stderr).toMatch(/etcd died during the snapshot: http:.* no longer accepts connections\n$/)
  expect(status).toBeGreaterThan(0)
  expect(readdirSync(directory)).toEqual([])
})

test('etcdctl is ended when nobody reads the progress any more, as after a broken connection', async () => {
  await etcd.stop('a')
  const { error } = await save('sh', `(${script}) | true`)
  expect(error).toBeUndefined()
  expect(readdirSync(directory)).toEqual([])
})
