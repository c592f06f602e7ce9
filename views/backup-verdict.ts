import { z } from 'zod'

const text = z.string()

export const backupProblemCodes = [
  'backup-none',
  'backup-damaged',
  'backup-missing',
  'backup-drill-failed',
  'backup-unverified',
  'backup-single-copy',
  'backup-unconfirmed',
  'backup-gap',
  'backup-lags',
  'backup-destination-behind',
  'backup-destination-unreadable',
  'backup-clock-differs',
  'backup-lacks-identity',
  'backup-lacks-owner',
  'backup-lacks-settings',
  'backup-lacks-token',
  'recovery-obstructed',
] as const

const problem = z.strictObject({
  code: z.enum(backupProblemCodes).describe('What is wrong'),
  destination: text.describe('The host or bucket; "" if it concerns all'),
  message: text.describe('What is wrong, and what to do'),
  isDecisive: z.boolean().describe('True if it prevents the answer "yes"'),
  needsBackup: z.boolean().describe('True if a new backup would fix it'),
})

export type BackupProblem = z.output<typeof problem>

/** The answer to "could we recover now, if every member lost its data?". */
export const backupVerdict = z.strictObject({
  answer: z.enum(['yes', 'doubt', 'no']).describe('Whether the cluster could be recovered from its backups'),
  summary: text.describe('The answer, the loss and the first reason, in words'),
  at: text.describe('When the backups were judged, in UTC'),
  restorable: z
    .strictObject({
      host: text.describe('The host or bucket of the snapshot'),
      path: text.describe('The path of the snapshot'),
      takenAt: text.describe('The time of the snapshot, in UTC'),
      revision: z.int().describe('The revision that the snapshot and the changes after it reach'),
      until: text.describe(
        'Every write before this time (UTC) is included; "" if the clocks leave that open',
      ),
    })
    .nullable()
    .describe('The newest restorable moment; null if there is none'),
  lossMs: z.int().nullable().describe('The writes of at most this period would be lost; null if unknown'),
  problems: z.array(problem).describe('What is wrong or lacking, the decisive problems first'),
  needs: z.array(text).describe('What new hosts need that no backup can hold'),
  destinations: z
    .array(
      z.strictObject({
        name: text.describe('The host or bucket; "hosts" for the directories that are used by default'),
        state: z.enum(['current', 'behind', 'empty', 'unreadable']).describe('What it holds'),
        takenAt: text.describe('The time of its newest intact snapshot, in UTC; "" if none is known'),
      }),
    )
    .describe('The destinations that backups are written to'),
})

export type BackupVerdict = z.output<typeof backupVerdict>

export const verdictWords = { yes: 'Yes', doubt: 'In doubt', no: 'No' } as const

/** Returns the problems that the summary does not state. */
export const furtherProblems = ({ problems }: BackupVerdict): readonly BackupProblem[] =>
  problems.slice(problems[0]?.isDecisive ? 1 : 0)
