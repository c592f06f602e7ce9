import { expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { compileRunbook } from '../../dsl/compile/compile.ts'
import { Scope } from './scope.ts'
import { contextOf, rootContext } from './step-context.ts'
import { upcomingChanges } from './upcoming.ts'

const stop = (name: string, more = '') => `{ name: '${name}', uses: service.stop, with: { host: h1 }${more} }`
const look = '{ id: look, uses: etcd.inspect }'
const unknown = 'steps.look.voters > 1'
const eachHost = (hosts: string) => `{ forEach: '${hosts}', as: host, steps: [${stop('stop ${{ host }}')}] }`

/** Returns the changes of a run whose only step calls a runbook with these steps. */
function upcoming(steps: string, idleActions?: readonly string[]): readonly string[] {
  const runbook = (name: string, body: string) =>
    `runbook: 1\nname: ${name}\ntitle: T\ninputs: { cluster: { type: cluster } }\nsteps: [${body}]\n`
  const library = new Map([['inner', { file: 'inner.yaml', text: runbook('inner', steps) }]])
  const compiled = compileRunbook({
    file: 'b.yaml',
    text: runbook('b', '{ call: inner }'),
    catalogue,
    library,
  })
  if (!compiled.ok) throw new Error(JSON.stringify(compiled.problems))
  const { actions, quorum, steps: outer } = compiled.value
  const root = rootContext(Scope.of({ inputs: { cluster: 'prod' }, run: {} }), quorum)
  return upcomingChanges(
    actions,
    outer.map((step) => ({ step, context: contextOf(step, root) })),
    idleActions,
  )
}

test('an action that has nothing to do on the cluster is not announced', () => {
  expect(upcoming(`{ uses: haproxy.backends }, ${stop('stop')}`, ['haproxy.backends'])).toEqual(['stop'])
})

test.each([
  [
    'a variable that is set once',
    `{ set: { hosts: [a, b] } }, ${eachHost('vars.hosts')}`,
    ['stop a', 'stop b'],
  ],
  [
    'a variable that may change',
    `{ set: { hosts: [a] } }, ${look}, { if: ${unknown}, set: { hosts: [b] } }, ${eachHost('vars.hosts')}`,
    ['stop … (for each host)'],
  ],
  [
    'an unknown loop in an unknown branch',
    `${look}, { if: ${unknown}, steps: [${eachHost('steps.look.problems')}] }`,
    ['stop … (if needed, for each host)'],
  ],
  [
    'alternative branches',
    `${look}, ${stop('stop', `, if: ${unknown}`)}, ${stop('stop', ', if: steps.look.voters <= 1')}`,
    ['stop (if needed)'],
  ],
])('the changes after %s', (_what, steps, expected) => {
  expect(upcoming(steps)).toEqual(expected)
})
