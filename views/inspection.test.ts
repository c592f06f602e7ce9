import { expect, test } from '@jest/globals'
import { inspectionLines, inspectionRows, screenRows } from './inspection.ts'
import { lineText } from './run/lines.ts'

const long = (name: string) => `${name} is down. ${'There is more to say. '.repeat(12)}`.trim()

const finding = (host: string, severity = 'urgent') => ({
  code: 'member-stopped',
  severity,
  host,
  message: long(host),
  remedy: { text: '', command: `quorate run start -i host=${host}` },
})

/** The outputs of a custom kind, and of etcd-inspect in 0.4.0, have no overview. */
const outputs = (more: object) => ({
  summary: '2 of 3 members are known to be healthy.',
  advice: [],
  next: { kind: 'run', text: 'a is down. It was stopped.', runbook: 'start', command: 'quorate run start' },
  findings: [finding('a')],
  ...more,
})

const shown = (more: object) => inspectionLines(outputs(more))?.map(lineText)

test('a diagnosis without an overview has the same order', () => {
  expect(shown({ leader: 'b' })).toEqual([
    'a is down.',
    '2 of 3 members are known to be healthy. The leader is b.',
    'Run: quorate run start',
    '',
    'It was stopped.',
  ])
})

test('a command that needs a repair first is not the third line', () => {
  const next = {
    kind: 'person',
    text: 'a is down. Repair it.',
    runbook: 'start',
    command: 'quorate run start',
  }
  expect(shown({ next })?.slice(2)).toEqual([
    'Run nothing yet. This needs a repair or a decision first.',
    '',
    'Repair it.',
    'Command: quorate run start',
  ])
})

test('a check that failed is never shown as fine', () => {
  const next = { kind: 'none', text: 'Fine.', command: '' }
  const lines = inspectionLines(outputs({ next, findings: [], unknown: ['b was not checked.'] }))
  expect(lines?.[0]).toMatchObject({ tone: 'warn', spans: ['Some checks could not be completed.'] })
  expect(lines?.map(lineText)).toContain('• Unknown: b was not checked.')
})

test('what does not fit is cut or counted, but every urgent finding is shown', () => {
  const hosts = Array.from({ length: 12 }, (_, at) => `h${at}`)
  const findings = [finding('a'), ...hosts.map((host) => finding(host)), finding('z', 'upkeep')]
  const lines = inspectionLines(outputs({ findings, unknown: hosts.map(long) })) ?? []
  expect(screenRows(lines)).toBeLessThanOrEqual(inspectionRows.most)
  expect(lines.map(lineText).slice(6)).toEqual([
    ...hosts.map((host) => `• Also: ${host} is down. …`),
    'In the details: 12 incomplete checks, member-stopped (z).',
  ])
})

test('other outputs are no diagnosis', () => expect(inspectionLines({ advice: ['Wait.'] })).toBeUndefined())
