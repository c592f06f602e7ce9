import { spawnSync } from 'node:child_process'
import { expect, test } from '@jest/globals'
import { fc } from '../../../../test/support/properties.ts'
import { type Format, settingsIn, withSettings } from '../files/config-file.ts'

/** Each case is an environment file, followed by the value of `name` as systemd and as a shell read it. */
test.each<[string, string, string | undefined, string | undefined]>([
  ['plain', 'ETCD_NAME=a\n', 'a', 'a'],
  ['in double quotes', 'ETCD_NAME="a b"', 'a b', 'a b'],
  ['in single quotes', "ETCD_NAME='a\\b'", 'a\\b', 'a\\b'],
  ['with a comment behind it', 'ETCD_NAME="a" # first', 'a# first', 'a'],
  ['with a comment behind a plain one', 'ETCD_NAME=a # first', 'a # first', 'a'],
  ['with a hash in it', 'ETCD_NAME=a#b', 'a#b', 'a#b'],
  ['with blanks at its end', 'ETCD_NAME=a  \t\n', 'a', 'a'],
  ['over two lines', 'ETCD_NAME=a\\\nb\n', 'ab', 'ab'],
  ['over two lines in quotes', 'ETCD_NAME="a\\\nb"\n', 'ab', 'ab'],
  ['with escapes', 'ETCD_NAME="\\$a\\n"', '$a\\n', '$a\\n'],
  ['of two parts', `ETCD_NAME="a"'b'`, 'ab', 'ab'],
  ['with lines that end as on Windows', 'ETCD_NAME=a\r\nX=1\r\n', 'a', 'a\r'],
  ['behind a comment that ends with a backslash', '# x \\\nETCD_NAME=a', 'a', 'a'],
  ['given twice', 'ETCD_NAME=a\nETCD_NAME=b', 'b', 'b'],
  ['empty, which sets nothing', 'ETCD_NAME=""', undefined, undefined],
  ['exported', 'export ETCD_NAME=a', undefined, 'a'],
  ['with a blank before the equals sign', 'ETCD_NAME =a', 'a', undefined],
  ['of another variable', 'HOST=a\nETCD_NAME=$HOST-${HOST}', '$HOST-${HOST}', 'a-a'],
  ['among flags for the program', 'DAEMON_ARGS="--name a --data-dir /d"', 'a', 'a'],
])('a name %s', (_what, text, systemd, shell) => {
  expect(settingsIn('environment', text).get('name')).toBe(systemd)
  expect(settingsIn('sourced', text).get('name')).toBe(shell)
  if (text.includes('DAEMON_ARGS')) return
  const sourced = spawnSync('sh', ['-c', `${text}\nprintf %s "$ETCD_NAME"`], { encoding: 'utf8' })
  expect(sourced.stdout).toBe(shell ?? '')
})

test('systemd accepts comments with a semicolon', () => {
  expect(settingsIn('environment', 'ETCD_NAME=a\n; ETCD_NAME=b').get('name')).toBe('a')
})

test.each<[Format, string, string]>([
  ['sourced', 'ETCD_NAME="a" # first\n', 'ETCD_NAME=b # first\nETCD_WAL_DIR="/a b"\n'],
  ['sourced', 'export ETCD_NAME=a', 'export ETCD_NAME=b\nexport ETCD_WAL_DIR="/a b"\n'],
  ['environment', '# ours\r\nETCD_NAME="a"\r\n', '# ours\r\nETCD_NAME=b\r\nETCD_WAL_DIR="/a b"\r\n'],
  ['environment', 'ETCD_NAME=\nOTHER="x', 'ETCD_NAME=b\nOTHER="x'],
  [
    'environment',
    'DAEMON_ARGS="--name a --pre-vote"',
    'DAEMON_ARGS="--name b --pre-vote"\nETCD_WAL_DIR="/a b"\n',
  ],
])('format %s: %j is written back whole', (format, before, after) => {
  const write = () => withSettings(format, before, { name: 'b', 'wal-dir': '/a b' })
  if (before.includes('"x')) expect(write).toThrow(/cannot be edited in its current form/)
  else expect(write()).toBe(after)
})

test('any value that is written is read back unchanged', () => {
  const value = fc.string({ unit: 'grapheme-ascii', minLength: 1 })
  fc.assert(
    fc.property(fc.constantFrom('environment', 'sourced'), value, value, (format, first, second) => {
      const text = withSettings(format, '# head\nETCD_NAME=1\n', { 'wal-dir': first })
      const edited = withSettings(format, text, { name: second })
      expect(Object.fromEntries(settingsIn(format, edited))).toEqual({ name: second, 'wal-dir': first })
    }),
  )
})
