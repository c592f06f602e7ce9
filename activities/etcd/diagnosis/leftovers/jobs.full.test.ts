import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from '@jest/globals'
import { shellScript } from '../../../common/shell-script.ts'

test.each([
  ['does not exist has no jobs', join(__dirname, 'missing'), { status: 0, stdout: '0 0\n' }],
  ['cannot be entered is an error', __filename, { status: 1, stdout: '' }],
])('a jobs directory that %s', (_case, path, expected) => {
  const argv = ['-c', shellScript('etcd/diagnosis/leftovers/jobs.sh'), 'jobs', 'count', path, '0', 'key']
  expect(spawnSync('sh', argv, { encoding: 'utf8' })).toMatchObject(expected)
})
