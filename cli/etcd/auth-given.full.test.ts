import { resolve } from 'node:path'
import { expect, test } from '@jest/globals'
import { readCommandLine } from '../command-line.ts'
import { authGiven } from './auth-given.ts'
import { commands } from '../commands/all.ts'

const authOf = (words: readonly string[]) =>
  authGiven(readCommandLine(['inventory', 'discover', 'h1', ...words], commands).flags, (path) => path)

test.each([
  [[], undefined],
  [['--etcd-password', 'env:P'], { user: 'root', password: 'env:P' }],
  [['--etcd-password', 'file:p', '--etcd-user', 'ops'], { user: 'ops', password: `file:${resolve('p')}` }],
])('%j gives %j', (words, auth) => expect(authOf(words)).toEqual(auth))

test.each([
  [['--etcd-user', 'ops'], /requires --etcd-password/],
  [['--etcd-password', 'canary'], /^(?!.*canary).*takes a reference/],
  [['--etcd-password', 'env:P', '--etcd-user', 'x'.repeat(257)], /1 to 256 characters/],
])('invalid flags are refused (%#)', (words, message) => expect(() => authOf(words)).toThrow(message))
