import { setTimeout as sleep } from 'node:timers/promises'
import { type Archive, inSnapshot } from '../../../audit/record/archive.ts'
import { readableEvents } from '../../../audit/record/readable.ts'
import type { Checkpoint, VerificationFinding } from '../../../audit/record/store.ts'
import { type Command, UsageError, exitCodes } from '../../command.ts'
import { recordFlag, withRecord } from '../../record.ts'
import { type CheckedRuns, checkedOf, installedTrust, reportChecked } from '../../trust.ts'

export const exportCommand: Command = {
  name: 'audit export',
  usage: '[--after N] [--follow]',
  summary: 'print events of finished runs as JSON lines, for a SIEM',
  details: `Prints the events of each run in order, each with its "hash", followed by a line with the "checkpoint" that seals them.
To resume later, pass the number "n" of the last checkpoint you received as --after. No events are repeated or skipped.
A run is printed once it is sealed, a few seconds after it finishes.
To write a single run to a file, use \`quorate audit report --format bundle\`.
Each line of a run that was tampered with has "modified": true. Tampering is also reported on stderr, and the exit code is 1.`,
  flags: {
    after: { value: 'N', help: 'resume after this checkpoint' },
    follow: { help: 'keep printing runs as they finish, until Ctrl-C' },
    ...recordFlag,
  },
  run: (invocation) =>
    withRecord(invocation, async (store) => {
      const { flags, terminal } = invocation
      const after = Number(flags.text('after') ?? 0)
      if (!Number.isInteger(after) || after < 0)
        throw new UsageError('--after requires a checkpoint number, such as 12.')
      const trust = installedTrust(invocation)
      const { createCheckpointReader } = await import('../../../audit/verify/verify-checkpoints.ts')
      const { verifyRun } = await import('../../../audit/verify/verify-one.ts')
      const wrong: VerificationFinding[] = []
      // The last event of each run that an earlier checkpoint sealed.
      const covered = new Map<string, number>()
      const readNext = createCheckpointReader(true, wrong, (row) => Number(row['n']) > after)
      let [changed, isKeyReported] = [false, false]
      let last: number | undefined
      const tell = (checked: CheckedRuns): void => {
        const hasUnknownKey = checked.hasUnknownKey && !isKeyReported
        isKeyReported ||= hasUnknownKey
        if (reportChecked(invocation, trust, { ...checked, hasUnknownKey }) !== exitCodes.done) changed = true
      }
      const printNew = async (view: Archive): Promise<void> => {
        for await (const row of view.checkpointRows(undefined, last)) {
          last = Number(row['n'])
          const { checkpoint, hash } = readNext(row) ?? {}
          const findings = wrong.splice(0).filter(({ checkpoint: n = Infinity }) => n > after)
          tell({
            wrong: findings.map(({ run, workflow = run, message }) =>
              workflow ? `${workflow}: ${message}` : message,
            ),
            hasUnknownKey: false,
          })
          if (checkpoint === undefined) continue
          const { n, run, workflow, seq } = checkpoint
          const from = covered.get(run) ?? 0
          covered.set(run, Math.max(from, seq))
          if (n <= after) continue
          const checked = checkedOf(workflow, await verifyRun(view, run, trust))
          tell(checked)
          const isModified = checked.wrong.length > 0 || findings.some((one) => one.run === run)
          const flag = isModified ? ',"modified":true' : ''
          for await (const line of eventLines(view, checkpoint, from, flag)) terminal.out(line)
          terminal.out(
            `{"checkpoint":${String(row['text'])},"hash":"${hash}","signature":${JSON.stringify(row['signature'])}${flag}}`,
          )
        }
      }
      for (;;) {
        await inSnapshot(store, printNew)
        if (!flags.on('follow')) return changed ? exitCodes.failed : exitCodes.done
        await sleep(FOLLOW_MS)
      }
    }),
}

const FOLLOW_MS = 2000

/** Yields the events after `from` that a checkpoint seals. */
async function* eventLines(
  store: Archive,
  { run, seq }: Checkpoint,
  from: number,
  flag: string,
): AsyncGenerator<string> {
  for await (const { event, text, hash } of readableEvents(store, run)) {
    if (event.seq <= from || event.seq > seq) continue
    // Forged text can span several lines.
    yield `${(flag ? JSON.stringify(event) : text).slice(0, -1)},"hash":${JSON.stringify(hash)}${flag}}`
  }
}
