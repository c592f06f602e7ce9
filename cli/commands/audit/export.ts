import { setTimeout as sleep } from 'node:timers/promises'
import type { Archive } from '../../../audit/record/archive.ts'
import type { Checkpoint } from '../../../audit/record/store.ts'
import { type Command, UsageError } from '../../command.ts'
import { exitCodes } from '../../exit-codes.ts'
import { recordFlag, reportTampering, verifyRecorded, withRecord } from '../../record.ts'

export const exportCommand: Command = {
  name: 'audit export',
  usage: '[--after N] [--follow]',
  summary: 'print events of finished runs as JSON lines, for a SIEM',
  details: `Prints the events of each run in order, each with its "hash", followed by a line with the "checkpoint" that seals them.
To resume later, pass the number "n" of the last checkpoint you received as --after. No events are repeated or skipped.
A run is printed once it is sealed, a few seconds after it finishes.
To write a single run to a file, use \`quorate audit report --format bundle\`.
Runs that were tampered with are reported on stderr, and the exit code is 1.`,
  flags: {
    after: { type: 'string', value: 'N', help: 'resume after this checkpoint' },
    follow: { type: 'boolean', help: 'keep printing runs as they finish, until Ctrl-C' },
    ...recordFlag,
  },
  positionals: { min: 0, max: 0 },
  run: (invocation) =>
    withRecord(invocation, async (store) => {
      const { flags, terminal } = invocation
      let after = Number(flags.text('after') ?? 0)
      if (!Number.isInteger(after) || after < 0)
        throw new UsageError('--after requires a checkpoint number, such as 12.')
      let changed = false
      for (;;) {
        for await (const line of linesAfter(store, after)) {
          terminal.out(line.text)
          if (line.checkpoint === undefined) continue
          const { n, run } = line.checkpoint
          after = n
          if (reportTampering(terminal, await verifyRecorded(store, run)) !== exitCodes.done) changed = true
        }
        if (!flags.on('follow')) return changed ? exitCodes.failed : exitCodes.done
        await sleep(FOLLOW_MS)
      }
    }),
}

const FOLLOW_MS = 2000

interface Line {
  readonly text: string
  /** Set if the line is a checkpoint. */
  readonly checkpoint?: Checkpoint
}

/** Yields each checkpoint after `after`, preceded by the events added since the previous checkpoint. */
async function* linesAfter(store: Archive, after: number): AsyncGenerator<Line> {
  const covered = new Map<string, number>()
  for await (const { checkpoint, text, hash, signature } of store.checkpoints()) {
    const from = covered.get(checkpoint.run) ?? 0
    covered.set(checkpoint.run, Math.max(from, checkpoint.seq))
    if (checkpoint.n <= after) continue
    yield* eventsOf(store, checkpoint, from)
    yield { text: `{"checkpoint":${text},"hash":"${hash}","signature":"${signature}"}`, checkpoint }
  }
}

async function* eventsOf(store: Archive, { run, seq }: Checkpoint, from: number): AsyncGenerator<Line> {
  for await (const { event, text, hash } of store.events(run)) {
    if (event.seq <= from) continue
    if (event.seq > seq) return
    yield { text: `${text.slice(0, -1)},"hash":"${hash}"}` }
  }
}
