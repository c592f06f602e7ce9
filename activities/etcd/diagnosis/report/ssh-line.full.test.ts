import { execFileSync } from 'node:child_process'
import { expect, test } from '@jest/globals'
import type { Host } from '../../../../dsl/inventory/inventory.ts'
import { typed } from '../../../host/ssh/quote.ts'
import { sshLine } from './ssh-line.ts'

const host = (name: string, address: string, ssh: Partial<Host['ssh']>): Host => ({
  name,
  address,
  workDir: '/w',
  ssh: { port: 22, user: 'ops', identity: '/k', knownHosts: '/known', sudo: false, ...ssh },
})
const hosts = {
  gate: host('gate', '192.0.2.1', { port: 2222 }),
  h1: host('h1', '10.0.0.1', { via: 'gate', sudo: true }),
}

test('a shell reads the same words', () => {
  const words = ['a=b', '', "it's", '$(x) `y` *', '~', 'a;b']
  expect(execFileSync('sh', ['-c', `printf '[%s]' ${typed(words)}`]).toString()).toBe(`[${words.join('][')}]`)
})

test('the ssh line has the login of the worker, also on a bastion', () => {
  const gate = 'ssh -i /k -o UserKnownHostsFile=/known -p 2222'
  expect(sshLine({ hosts }, 'gate', 'id -u')).toBe(`${gate} ops@192.0.2.1 'id -u'`)
  const words = execFileSync('sh', ['-c', `printf '%s\\n' ${sshLine({ hosts }, 'h1', 'id -u')}`]).toString()
  expect(words.trim().split('\n').slice(-3)).toEqual([
    `ProxyCommand=${gate} -W '[10.0.0.1]:22' ops@192.0.2.1`,
    'ops@10.0.0.1',
    "sudo sh -c 'id -u'",
  ])
})
