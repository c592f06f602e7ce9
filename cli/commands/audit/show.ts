import { recordedCallText } from '../../../audit/report/lines.ts'
import { visible } from '../../../audit/report/visible.ts'
import { readableEvents } from '../../../audit/record/readable.ts'
import type { Archive } from '../../../audit/record/archive.ts'
import type { Auditor } from '../../../audit/verify/auditor.ts'
import { tamperedText } from '../../../audit/verify/integrity.ts'
import { orElse } from '../../../dsl/util/attempt.ts'
import { filled } from '../../../dsl/util/text.ts'
import type { AuditEvent, Output } from '../../../audit/record/event.ts'
import { type Command, type Invocation, unknownName } from '../../command.ts'
import { findRecorded, recordFlag, withRecord } from '../../record.ts'
import { checkedOf, installedTrust, reportChecked } from '../../trust.ts'
import { plainLine, styled } from '../../view/terminal.ts'
import { outcomeLabel, verificationLabel } from '../../../audit/report/words.ts'
import { elapsed } from '../../../dsl/util/duration.ts'
import { identityText } from '../../../dsl/policy/person.ts'

export const show: Command = {
  name: 'audit show',
  usage: 'RUN [--host HOST] [--full] [--all]',
  summary: 'list the recorded events of a run',
  details: `RUN is an ID or part of one. An action's start event is shown only if it has no end event; --all shows both.
--json prints one event per line, exactly as it was hashed. Exits with code 1 if the run's audit log was tampered with.`,
  flags: {
    host: { value: 'HOST', help: 'show only events for this host' },
    full: { help: 'also show each script and its output' },
    all: { help: 'also show the start of each action, and when it printed' },
    ...recordFlag,
  },
  positionals: { min: 1, max: 1 },
  run: (invocation) =>
    withRecord(invocation, async (store) => {
      const { flags, terminal, positionals } = invocation
      const { run, workflow } = await findRecorded(store, positionals[0] ?? '')
      const { withAuditor } = await import('../../../audit/verify/auditor.ts')
      const trust = installedTrust(invocation)
      return withAuditor(store, trust, async (auditor) => {
        const tampered = await auditor.tampered(run)
        const checked = checkedOf(tampered?.workflow ?? workflow, await auditor.verify(run))
        const code = reportChecked(invocation, trust, checked)
        const events = eventsOf(auditor.store, run, flags.text('host'))
        if (flags.on('json')) for await (const { text } of events) terminal.out(text)
        else if (tampered) {
          const verdict = plainLine(tamperedText(tampered.workflow, tampered.integrity))
          terminal.out(styled(`${verdict} Any event below may be forged.`, 'red', terminal.colour))
          await printEvents(events, invocation)
          terminal.out(`\n${styled(`${verdict} Run \`quorate audit verify\`.`, 'red', terminal.colour)}`)
        } else await printEvents(events, invocation).then(() => printSummary(auditor, run, invocation))
        return code
      })
    }),
}

/** Prints the summary. It comes last so that it is visible without scrolling. */
async function printSummary(auditor: Auditor, run: string, { terminal, flags }: Invocation): Promise<void> {
  if (flags.on('host')) return
  const { readVerifiedReport } = await import('../../../audit/report/verified.ts')
  const { tookMs } = await import('../../../audit/report/answer.ts')
  const { doubtText } = await import('../../../audit/report/verdict.ts')
  const { incompleteText } = await import('../../../audit/verify/missing-steps.ts')
  const { recoveryHeadline } = await import('../../../views/recovery.ts')
  const report = await readVerifiedReport(auditor, run, { steps: 0, calls: 0 })
  if (report === undefined) return
  const { answer, recovery, incomplete, integrity, verification, doubts = [] } = report
  const { workflow, outcome, by = '' } = answer
  const ms = tookMs(answer)
  const lines = filled([
    integrity === 'unsealed' ? `Audit log: ${verificationLabel(verification).word}.` : '',
    ...doubts.map(doubtText),
    `${workflow}: ${outcomeLabel(outcome).word}${ms === undefined ? '' : ` after ${elapsed(ms)}`}, started by ${identityText({ ...answer, by })}.`,
    answer.summary,
    incomplete ? `${incompleteText(incomplete)} Its losses are unknown.` : '',
    recovery ? recoveryHeadline(recovery) : '',
    `Details: quorate audit report ${workflow}`,
  ])
  terminal.out(['', ...lines.map((line) => plainLine(line))].join('\n'))
}

/** Throws `UsageError` if the run has no events for the host. */
async function* eventsOf(store: Archive, run: string, host: string | undefined) {
  const hosts = new Set<string>()
  for await (const stored of readableEvents(store, run)) {
    if (stored.event.host !== undefined) hosts.add(stored.event.host)
    if (host === undefined || stored.event.host === host) yield stored
  }
  if (host !== undefined && !hosts.has(host)) throw unknownName('host in this run:', host, [...hosts])
}

async function printEvents(
  events: ReturnType<typeof eventsOf>,
  { flags, terminal }: Invocation,
): Promise<void> {
  const { eventDescriber } = await import('../../../audit/report/event-line.ts')
  const describe = eventDescriber()
  const begun: AuditEvent[] = []
  const print = (event: AuditEvent): void => {
    terminal.out(lineOf(event, plainLine(describe(event)), terminal.colour))
    if (flags.on('full'))
      for (const line of orElse(() => commandLines(event), [])) terminal.out(`    ${line}`)
  }
  for await (const { event } of events) {
    if (event.name === 'output.printed' && !flags.on('all')) continue
    if (flags.on('all') || !event.name.endsWith('.begun')) {
      const at = begun.findIndex((one) => isEndOf(one, event))
      if (at >= 0) begun.splice(at, 1)
      print(event)
    } else begun.push(event)
  }
  if (begun.length === 0) return
  terminal.out('')
  terminal.out('Started, but no end was recorded:')
  begun.forEach(print)
}

function commandLines({ data }: AuditEvent): readonly string[] {
  if (!('argv' in data)) return []
  const outputs =
    'stdout' in data ? [outputText('stdout', data.stdout), outputText('stderr', data.stderr)] : []
  return visible([`$ ${recordedCallText(data)}`, ...outputs.filter(Boolean)].join('\n')).split('\n')
}

const outputText = (name: string, { head, tail, bytes }: Output): string =>
  head === ''
    ? ''
    : `${name}:\n${head.trimEnd()}${tail === '' ? '' : `\n… (${bytes} bytes total) …\n${tail.trimEnd()}`}`

/** Returns true if `event` is the end of the action that `begun` started. Only the last part of their IDs differs. */
function isEndOf(begun: AuditEvent, event: AuditEvent): boolean {
  return stem(begun.id) === stem(event.id) && begun.name.split('.')[0] === event.name.split('.')[0]
}

const stem = (id: string): string => id.slice(0, id.lastIndexOf('/'))

function lineOf(event: AuditEvent, text: string, colour: boolean): string {
  const time = styled(plainLine(event.at.slice(0, 23).replace('T', ' ')), 'dim', colour)
  const bad = /\.(failed|unknown|refused|overridden|bypassed|incomplete|unanswered)$/.test(event.name)
  return `${time}  ${bad ? styled(text, event.name.endsWith('failed') ? 'red' : 'yellow', colour) : text}`
}
