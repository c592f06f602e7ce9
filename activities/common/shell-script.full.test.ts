import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { expect, test } from '@jest/globals'
import { runnerScript, waiterScript } from '../host/ssh/job-script.ts'
import { shellCommand } from '../host/ssh/quote.ts'
import { shellScript } from './shell-script.ts'

const activities = resolve(__dirname, '..')
const files = readdirSync(activities, { recursive: true, encoding: 'utf8' })
const scripts = files.filter((path): path is `${string}.sh` => path.endsWith('.sh'))
const read = (path: string) => readFileSync(join(activities, path), 'utf8')

test('every script is complete and valid as a host gets it', () => {
  const broken = scripts.filter((path) => {
    const text = shellScript(path)
    return /^\s*\. \S+\.sh/m.test(text) || spawnSync('sh', ['-n'], { input: text }).status !== 0
  })
  expect(broken).toEqual([])
})

test('every script fits in an SSH packet of 32 KiB with the scripts that run a job, and 6 KiB of arguments', () => {
  const line = (path: `${string}.sh`) => shellCommand([waiterScript, runnerScript, shellScript(path)])
  expect(scripts.filter((path) => line(path).length > 26 * 1024)).toEqual([])
})

test('a here-document keeps lines that look like comments', () => {
  const withFence = scripts.filter((path) => read(path).includes('<<FENCE'))
  expect(withFence).toHaveLength(1)
  expect(shellScript(withFence[0] ?? '.sh').match(/^#.{18}/gm)).toEqual([
    '# Written by Quorat',
    '# To remove the fen',
  ])
})

test('every script begins with a comment that says what it is', () => {
  expect(scripts.filter((path) => !/^#!\/bin\/sh\n# (?!shellcheck)/.test(read(path)))).toEqual([])
})
