import { expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { digestOf } from '../../audit/record/chain.ts'
import { compiledOnce } from './compiled-once.ts'
import { ownRunbooks, readRunbooks, runbookNamed } from './runbooks.ts'

const name = 'etcd-backup'
const read = () => readRunbooks([ownRunbooks()])

test('a program from the build is the one that the worker would compile', async () => {
  const sources = await read()
  const { program } = runbookNamed(name, sources, catalogue)
  expect(compiledOnce(name, sources, catalogue)).toEqual({ program, hash: digestOf(program), warnings: [] })
})

test('an edited runbook is compiled again', async () => {
  const edited = (await read()).map((one) =>
    one.name === name ? { ...one, text: one.text.replace(/^title: .*/m, 'title: Edited') } : one,
  )
  expect(compiledOnce(name, edited, catalogue).program.title).toBe('Edited')
})

test('a custom runbook with the same name, or a missing action, is still an error', async () => {
  const sources = await read()
  const twice = [...sources, { name, file: 'own.yaml', text: 'runbook: 1' }]
  expect(() => compiledOnce(name, twice, catalogue)).toThrow('Two runbooks')
  expect(() => compiledOnce(name, sources, new Map())).toThrow('has errors')
})
