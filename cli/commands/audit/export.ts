import { setTimeout as sleep } from 'node:timers/promises'
import type { Archive } from '../../../audit/record/archive.ts'
import type { Checkpoint } from '../../../audit/record/store.ts'
import { type Command, UsageError } from '../../command.ts'
import { exitCodes } from '../../exit-codes.ts'
import { recordFlag, sayIfChanged, verifyRecorded, withRecord } from '../../record.ts'

export const exportCommand: Command = {
  name: 'audit export',
  usage: '[--after N] [--follow]',
  summary: 'print the events of ended runs as JSON lines, for a SIEM',
  details: `Prints the events of each run in order, each with its "hash", then a line with the "checkpoint" that seals them.
To continue later, pass the number "n" of your last checkpoint as --after: no event is repeated or missing.
A run is printed once it is sealed, some seconds after its end.
\`quorate audit report --format bundle\` writes one run as a file.
A run that somebody changed is named on stderr, and the exit code is 1.`,
  flags: {
    after: { type: 'string', value: 'N', help: 'continue after this checkpoint' },
    follow: { type: 'boolean', help: 'continue with runs that end later, until Ctrl-C' },
    ...recordFlag,
  },
  positionals: { min: 0, max: 0 },
  run: (invocation) =>
    withRecord(invocation, async (store) => {
      const { flags, terminal } = invocation
      let after = Number(flags.text('after') ?? 0)
      if (!Number.isInteger(after) || after < 0)
        throw new UsageError('--after needs the number of a checkpoint, such as 12.')
      let changed = false
      for (;;) {
        for await (const line of linesAfter(store, after)) {
          terminal.out(line.text)
          if (line.checkpoint === undefined) continue
          const { n, run } = line.checkpoint
          after = n
          if (sayIfChanged(terminal, await verifyRecorded(store, run)) !== exitCodes.done) changed = true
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

/** Yields, for each later checkpoint, the events that only this one covers, then the checkpoint itself. */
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
