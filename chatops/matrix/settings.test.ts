import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from '@jest/globals'
import { readTextSync } from '../../activities/common/text-file.ts'
import { Misconfigured } from '../core/platform.ts'
import { readMatrixSettings } from './settings.ts'

const right = {
  QUORATE_MATRIX_SERVER: 'https://matrix.example.org/',
  QUORATE_MATRIX_TOKEN: 'syt_secret',
  QUORATE_MATRIX_ROOMS: '#ops:example.org, !abc:example.org #ops:example.org',
  QUORATE_MATRIX_TRUST: 'partner.example,other.example:8448',
}

test('reads lists, and a token from a file', () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-matrix-'))
  const file = join(directory, 'token')
  writeFileSync(file, 'syt_of_file\n')
  const read = {
    server: 'https://matrix.example.org',
    rooms: ['#ops:example.org', '!abc:example.org'],
    trust: ['partner.example', 'other.example:8448'],
  }
  expect(readMatrixSettings(right, readTextSync)).toEqual({ ...read, token: 'syt_secret' })
  const { QUORATE_MATRIX_TOKEN: _, ...others } = right
  expect(readMatrixSettings({ ...others, QUORATE_MATRIX_TOKEN_FILE: file }, readTextSync)).toEqual({
    ...read,
    token: 'syt_of_file',
  })
  writeFileSync(file, Buffer.from('\uFEFFsyt_of_powershell\r\n', 'utf16le'))
  expect(readMatrixSettings({ ...others, QUORATE_MATRIX_TOKEN_FILE: file }, readTextSync).token).toBe(
    'syt_of_powershell',
  )
  rmSync(directory, { recursive: true })
})

test('lists all missing settings', () => {
  const sentences = problemOf({}).split('\n')
  expect(sentences).toEqual([
    expect.stringContaining('QUORATE_MATRIX_SERVER is not set'),
    expect.stringContaining('QUORATE_MATRIX_TOKEN is not set'),
    expect.stringContaining('QUORATE_MATRIX_ROOMS is not set'),
  ])
})

test.each([
  ['QUORATE_MATRIX_SERVER', 'http://matrix.example.org', /not a secure URL/],
  ['QUORATE_MATRIX_SERVER', 'matrix.example.org', /not a secure URL/],
  ['QUORATE_MATRIX_TOKEN', 'syt_two words', /is not a valid access token/],
  ['QUORATE_MATRIX_TOKEN_FILE', '/nowhere', /both set/],
  ['QUORATE_MATRIX_ROOMS', 'ops', /"ops", which is not a valid room/],
  ['QUORATE_MATRIX_TRUST', 'https://example.org', /not a valid homeserver/],
])('%s: %s', (name, value, reason) => {
  const problem = problemOf({ ...right, [name]: value })
  expect(problem).toMatch(reason)
  expect(problem).not.toContain('syt_')
})

function problemOf(environment: Readonly<Record<string, string>>): string {
  try {
    readMatrixSettings(environment, readTextSync)
  } catch (error) {
    expect(error).toBeInstanceOf(Misconfigured)
    return error instanceof Error ? error.message : ''
  }
  return ''
}
