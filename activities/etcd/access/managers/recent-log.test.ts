import { expect, test } from '@jest/globals'
import { explainLog } from './recent-log.ts'

const line = (level: string, msg: string) => `{"level":"${level}","msg":"${msg}"}`
const stop = [
  line('info', 'received signal; shutting down'),
  line('info', 'skipped leadership transfer; local server is not leader'),
  line('error', 'use of closed network connection'),
  line('info', 'closed etcd server'),
]

test.each<[string, readonly string[], RegExp]>([
  ['a regular stop is no failure', stop, /^$/],
  [
    'an unknown flag after a stop',
    [...stop, 'flag provided but not defined: -experimental-x', 'Usage:', '  etcd [flags]'],
    /its configuration is invalid\. Its log says "flag provided but not defined: -experimental-x"\.$/,
  ],
  [
    'a known warning of an etcd that still runs',
    [line('warn', 'request cluster ID mismatch'), line('error', 'something else')],
    /says "request cluster ID mismatch"\. A member of a different cluster/,
  ],
  [
    'a file that etcd may not open is no matter of its access control',
    [line('fatal', 'open /data: permission denied')],
    /does not have permission to access one of its files\. Its log says "open \/data: permission denied"\.$/,
  ],
  [
    'a failure after which the service manager has just restarted etcd',
    [line('info', 'Running: '), line('fatal', 'tls: failed to parse private key'), line('info', 'Running: ')],
    /Its log says "tls: failed to parse private key"/,
  ],
  ['an empty log', [''], /^$/],
])('%s', (_what, lines, expected) => expect(explainLog(lines.join('\n'))).toMatch(expected))
