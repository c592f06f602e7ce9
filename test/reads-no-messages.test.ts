import { readdirSync, readFileSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { expect, test } from '@jest/globals'
import { sourceFiles } from './support/import-rules.ts'
import { type TextMatch, textMatchesIn } from './support/text-matches.ts'

/** Code relies on types and codes. No code or runbook branches on a Quorate message, so any message can be reworded. */

const root = resolve(__dirname, '..')

/** The files that read the messages of another program. */
const readsOthers: Readonly<Record<string, string>> = {
  'activities/etcd/backup/snapshots/s3-remove.ts': 'the S3 server',
  'activities/etcd/access/client/token.ts': 'etcd',
  'activities/etcd/config/files/refused-settings.ts': 'etcd',
  'activities/etcd/access/managers/exit-cause.ts': 'etcd',
  'activities/etcd/diagnosis/observe/next-start.ts': 'etcd, about an address that it cannot listen on',
  'activities/etcd/diagnosis/observe/replaced-log.ts': 'etcd',
  'activities/etcd/diagnosis/observe/running.ts': 'etcd',
  'activities/host/ssh/connection.ts': 'sshd',
  'activities/host/ssh/login.ts': 'ssh2',
  'activities/host/ssh/ssh2-login.ts': 'ssh2',
  'activities/host/ssh/user-keys.ts': 'ssh2',
  'chatops/message/nearest.ts': 'people',
  'cli/demo/measure.ts': 'etcd',
  'dsl/expression/cel-types.ts': 'cel-js',
  'dsl/expression/check-expression.ts': 'cel-js',
  'dsl/yaml/check-shape.ts': 'zod',
  'worker/monitoring/log.ts': "Temporal's SDK",
  'worker/steps/interruption.ts': "Temporal's SDK",
}

/** The files that read Quorate's own text, each with the reason why there is no alternative. */
const readsOwn: Readonly<Record<string, string>> = {
  'activities/etcd/quorum/status/supposed-inspection.ts':
    'reads the alarms and member names that a runbook test gives',
  'activities/etcd/diagnosis/discover/remarks.ts': 'shortens a message beside its host, and decides nothing',
  'audit/report/sections.ts': 'only omits a difference that the stored question has in the same words',
  'dsl/program/named-command.ts': 'reads command lines, also from YAML messages, and only adds a caveat',
  'worker/alerts/silences.ts': 'Alertmanager keeps only the comment of a silence, so its form is frozen',
}

/** The variable and property names that hold messages. */
const message = /^\.?(message|messageOf|why\w*|summary|hint|because|problems?|alarms?|warnings?|note)$/

/** Returns the matches against a value named like a message, and the matches on a phrase that the code also emits. */
function readingMessages(matches: readonly TextMatch[], written: string): readonly string[] {
  const isOwn = (phrase: string) => /[A-Za-z]{2} [a-z]{2}/.test(phrase) && written.includes(phrase)
  const hasWords = ({ subject, phrases }: TextMatch) =>
    phrases?.some((phrase) => /[A-Za-z]{2}/.test(phrase)) ?? !subject.endsWith('s')
  // `.text` is also the content of a file, or one word of it.
  const isMessage = ({ subject, phrases = [] }: TextMatch) =>
    message.test(subject) || (subject === '.text' && phrases.some((phrase) => /[a-z] [a-z]/.test(phrase)))
  return matches
    .filter((match) => (isMessage(match) && hasWords(match)) || match.phrases?.some(isOwn))
    .map(({ subject, phrases }) => `${subject} ~ ${phrases?.filter(Boolean).join('…') ?? 'a constant'}`)
}

test('no code matches the text of a message', () => {
  const folders =
    'activities audit chatops cli client console disk dsl runbook-tests views worker workflows'.split(' ')
  const files = folders
    .flatMap((folder) => sourceFiles(join(root, folder)))
    .map((path) => ({ file: relative(root, path), ...textMatchesIn(readFileSync(path, 'utf8')) }))
  const written = files.flatMap(({ texts }) => texts).join('\n')
  const reading = files
    .map(({ file, matches }) => ({ file, found: readingMessages(matches, written) }))
    .filter(({ found }) => found.length > 0)
  const excepted = Object.keys({ ...readsOthers, ...readsOwn })
  expect(reading.filter(({ file }) => !excepted.includes(file))).toEqual([])
  expect(excepted.filter((file) => !reading.some((one) => one.file === file))).toEqual([])
})

test.each([
  ["error.message.includes('stale')", 1],
  ['/^There is/.test(error.message)', 1],
  ['pattern.exec(messageOf(error))', 1],
  ['seen?.why?.startsWith(`${name} on `)', 1],
  ["alarms.some((alarm) => alarm.startsWith('NOSPACE'))", 1],
  ["name.startsWith('(not started')", 1],
  ["step.text.includes('is down')", 1],
  ["state === 'not started'", 1],
  ["line.includes('no leader')", 0],
  ["why.replace(/\\.$/, '')", 0],
  ['problems.includes(why)', 0],
  ["error.code === 'stale-data'", 0],
])('%s reads %i messages', (source, count) => {
  expect(readingMessages(textMatchesIn(source).matches, '(not started ')).toHaveLength(count)
})

/**
 * Matches a string function applied to a phrase or a message, a comparison with a phrase, or a search in a list of
 * messages.
 */
const inExpression = new RegExp(
  [
    String.raw`\.(contains|startsWith|endsWith|matches|indexOf)\(["'][^"']* `,
    String.raw`\b(message|why|text|summary|because)\.(contains|startsWith|endsWith|matches|indexOf)\(`,
    String.raw`\b(problems|alarms|warnings)\.(all|exists|exists_one|filter)\(`,
    String.raw`["'] in [\w.]*\b(problems|alarms|warnings)\b`,
    String.raw`[!=]= ("[^"]*\w \w[^"]*"|'[^']*\w \w[^']*')`,
  ].join('|'),
)

test('no runbook matches the text of a message', () => {
  const reading = readdirSync(join(root, 'runbooks'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.yaml') && !file.endsWith('.test.yaml'))
    .flatMap((file) =>
      readFileSync(join(root, 'runbooks', file), 'utf8')
        .split('\n')
        .filter((line) => inExpression.test(line))
        .map((line) => `${file}: ${line.trim()}`),
    )
  expect(reading).toEqual([])
})

test.each([
  ["m.name.startsWith('(not started')", true],
  ['failure.message.contains("quorum")', true],
  ['gate.alarms.all(a, a.startsWith("NOSPACE"))', true],
  ['"NOSPACE" in steps.seen.alarms', true],
  ['steps.seen.state == "not started"', true],
  ['failure.code == "quorum" && gate.alarms.size() == 0', false],
  ["url.contains('//localhost:')", false],
])('the expression %s reads a message: %s', (expression, reads) => {
  expect(inExpression.test(expression)).toBe(reads)
})
