import { expect, test } from '@jest/globals'
import { parse } from 'yaml'
import { settingsIn, withSettings } from '../files/config-file.ts'
import { whyNotInYaml } from './yaml-places.ts'

test.each<[string, Record<string, string>, object]>([
  [
    'who may come in',
    { 'peer-cert-allowed-cn': 'a,b', 'peer-cert-allowed-hostname': 'h', 'client-cert-allowed-hostname': 'c' },
    {
      'peer-transport-security': { 'allowed-cn': ['a', 'b'], 'allowed-hostname': ['h'] },
      'client-transport-security': { 'allowed-hostname': ['c'] },
    },
  ],
  [
    'a discovery service',
    {
      'discovery-token': 't',
      'discovery-endpoints': 'http://a:1,http://b:1',
      'discovery-user': 'u',
      'discovery-dial-timeout': '3s',
      'discovery-insecure-transport': 'false',
    },
    {
      'discovery-config': {
        token: 't',
        client: {
          endpoints: ['http://a:1', 'http://b:1'],
          auth: { username: 'u' },
          'dial-timeout': 3e9,
          secure: { 'insecure-transport': false },
        },
      },
    },
  ],
  [
    'numbers and switches',
    { 'max-learners': '2', 'pre-vote': 'true' },
    { 'max-learners': 2, 'pre-vote': true },
  ],
])('%s: where etcd reads it, and read from there', (_what, settings, expected) => {
  for (const text of ['', 'name: m\n', '{"name": "m"}', 'discovery-config:\n  client: {}\n']) {
    const edited = withSettings('yaml', text, settings)
    expect(parse(edited)).toMatchObject(expected)
    expect(Object.fromEntries(settingsIn('yaml', edited))).toMatchObject(settings)
  }
})

test.each(['client-crl-file', 'peer-crl-file', 'discovery-fallback', 'raft-read-timeout'])(
  '%s has no key: it is neither written nor read',
  (flag) => {
    expect(() => withSettings('yaml', 'name: m\n', { [flag]: '/x' })).toThrow(/flag with no equivalent/)
    expect([...settingsIn('yaml', `name: m\n${flag}: /x\n`).keys()]).toEqual(['name'])
    expect(withSettings('yaml', 'name: m\n', { [flag]: null })).toBe('name: m\n')
  },
)

test.each([
  ['3.4.23', /from version 3\.5\.16, and this is 3\.4\.23/],
  ['3.5.35', undefined],
])('the allowed names of peers have a key since 3.5.16: %s', (version, why) => {
  const said = whyNotInYaml('peer-cert-allowed-cn', version)
  if (why) expect(said).toMatch(why)
  else expect(said).toBeUndefined()
})

test('new lines use the line ending of the text', () => {
  const text = 'name: a\r\npeer-transport-security:\r\n  cert-file: /c\r\n'
  expect(withSettings('yaml', text, { name: 'b', 'peer-key-file': '/k', 'wal-dir': '/w' })).toBe(
    'name: b\r\npeer-transport-security:\r\n  cert-file: /c\r\n  key-file: /k\r\nwal-dir: /w\r\n',
  )
})
