import { setTimeout as sleep } from 'node:timers/promises'
import type { Archive } from '../../../audit/record/archive.ts'
import type { Checkpoint } from '../../../audit/record/store.ts'
import { type Command, UsageError, exitCodes } from '../../command.ts'
import { recordFlag, withRecord } from '../../record.ts'
import { checkRunWithTrust, installedTrust, reportChecked } from '../../trust.ts'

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
    after: { value: 'N', help: 'resume after this checkpoint' },
    follow: { help: 'keep printing runs as they finish, until Ctrl-C' },
    ...recordFlag,
  },
  run: (invocation) =>
    withRecord(invocation, async (store) => {
      const { flags, terminal } = invocation
      let after = Number(flags.text('after') ?? 0)
      if (!Number.isInteger(after) || after < 0)
        throw new UsageError('--after requires a checkpoint number, such as 12.')
      const trust = installedTrust(invocation)
      let changed = false
      let isKeyReported = false
      for (;;) {
        // The last event of each run that an earlier checkpoint sealed.
        const covered = new Map<string, number>()
        for await (const { checkpoint, text, hash, signature } of store.checkpoints()) {
          const { n, run, seq } = checkpoint
          const from = covered.get(run) ?? 0
          covered.set(run, Math.max(from, seq))
          if (n <= after) continue
          for await (const line of eventLines(store, checkpoint, from)) terminal.out(line)
          terminal.out(`{"checkpoint":${text},"hash":"${hash}","signature":"${signature}"}`)
          after = n
          const checked = await checkRunWithTrust(store, run, trust)
          if (checked.hasUnknownKey && isKeyReported) continue
          isKeyReported ||= checked.hasUnknownKey
          if (reportChecked(invocation, trust, checked) !== exitCodes.done) changed = true
        }
        if (!flags.on('follow')) return changed ? exitCodes.failed : exitCodes.done
        await sleep(FOLLOW_MS)
      }
    }),
}

const FOLLOW_MS = 2000

/** Yields the events after `from` that a checkpoint seals. */
async function* eventLines(store: Archive, { run, seq }: Checkpoint, from: number): AsyncGenerator<string> {
  for await (const { event, text, hash } of store.events(run)) {
    if (event.seq <= from) continue
    if (event.seq > seq) return
    yield `${text.slice(0, -1)},"hash":"${hash}"}`
  }
}
