import { expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { runbook } from '../../test/support/samples/runbook.ts'
import { libraryOf, ownRunbooks, readRunbooks } from '../../worker/runbooks/runbooks.ts'
import { compileRunbook } from './compile.ts'

const library = readRunbooks([ownRunbooks()]).then(libraryOf)
const compile = async (step: string) =>
  compileRunbook({ file: 'a.yaml', text: runbook(`  - ${step}`), catalogue, library: await library })

test.each([
  ['a documented action', '{ uses: etcd.inspect }', []],
  ['an internal action', '{ uses: recover.survey }', ['INTERNAL']],
  ['a gate on an internal action', '{ gate: recover.survey, until: gate.lost }', ['INTERNAL']],
  ['a documented part', '{ call: etcd.can-spare, with: { maxLag: 1 } }', []],
  ['an internal part', '{ call: etcd.can-stop, with: { maxLag: 1 } }', ['INTERNAL']],
  ['a library runbook that uses internal actions', '{ call: etcd-maintenance }', []],
])('the warnings about %s', async (_, step, codes) => {
  const compiled = await compile(step)
  expect(compiled.ok ? (compiled.warnings ?? []).map(({ code }) => code) : compiled.problems).toEqual(codes)
})

test('the error for a removed action names the upgrade step', async () => {
  expect(await compile('{ uses: snapshot.fits }')).toMatchObject({
    problems: [{ code: 'UNKNOWN_ACTION', hint: expect.stringContaining('in CHANGELOG.md') }],
  })
})
