import { X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { z } from 'zod'
import { readTextSync, requireIntact } from '../../activities/common/text-file.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { type Flags, unknownName, UsageError } from '../command.ts'
import { requireTeam, teamIn } from '../files/starter-policy.ts'
import { invalidValue } from '../flag-values.ts'

const names = z.array(z.string()).readonly()

const answersSchema = z.object({
  format: z.literal('install/1'),
  target: z.enum(['systemd', 'helm']),
  url: z.string(),
  issuer: z.string(),
  clientId: z.string(),
  postgres: z.string().optional(),
  extras: names,
  team: z.object({
    operators: names,
    backups: names,
    emergency: names,
    operatorGroups: names,
    auditorGroups: names,
  }),
})

/** The answers that describe an installation. They contain no secrets. */
export type InstallAnswers = z.output<typeof answersSchema>

export const answersFile = (root: string): string => `${root}/install.json`

export function readAnswers(root: string): InstallAnswers | undefined {
  const file = answersFile(root)
  if (!existsSync(file)) return undefined
  const answers = orElse(() => answersSchema.parse(JSON.parse(readTextSync(file))))
  if (answers) return answers
  throw new UsageError(`${file} is damaged, or is from a newer version. Restore it from your backup.`)
}

const extraServices = ['alerts', 'matrix', 'slack']

/** Adds the flags to the earlier answers. Throws `UsageError`. */
export function answersOf(flags: Flags, root: string, earlier: InstallAnswers | undefined): InstallAnswers {
  const missing = earlier
    ? []
    : ['inventory', 'url', 'operators', 'issuer', 'client-id'].filter((flag) => !flags.on(flag))
  if (missing.length > 0)
    throw new UsageError(
      `A new installation requires --${missing.join(', --')}. See \`quorate docs install\`.`,
    )
  const problems: string[] = []
  const fixed = (
    flag: string,
    known: string | undefined,
    form: RegExp,
    expected: string,
  ): string | undefined => {
    const given = flags.text(flag) ?? known
    if (given !== undefined && !form.test(given)) problems.push(`Invalid --${flag}: expected ${expected}.`)
    else if (earlier && given !== known)
      problems.push(
        `This installation has --${flag} ${known ?? 'unset'}, and its files are never overwritten. To change that, replace the value in every file below ${root} that has it, and repeat the command.`,
      )
    return given
  }
  const extras = [
    ...new Set([...(earlier?.extras ?? []), ...flags.texts('with').flatMap((text) => text.split(','))]),
  ]
  const unknown = extras.find((name) => !extraServices.includes(name))
  if (unknown !== undefined) problems.push(unknownName('service', unknown, extraServices).message)
  if (extras.includes('matrix') && extras.includes('slack')) problems.push('Choose either matrix or slack.')
  const added = teamIn(flags)
  const all = (key: keyof typeof added) => [...new Set([...(earlier?.team[key] ?? []), ...added[key]])]
  const postgres = fixed(
    'postgres',
    earlier?.postgres,
    /^postgres(ql)?:\/\/[\w.-]+@[\w.-]+(:\d{1,5})?\/\w+(\?sslmode=(disable|verify-full))?$/,
    'postgres://USER@HOST/DATABASE, optionally with ?sslmode=disable. Put the password in PGPASSWORD',
  )
  if (flags.on('helm') && postgres === undefined) problems.push('--helm requires --postgres.')
  const answers: InstallAnswers = {
    format: 'install/1',
    target: flags.on('helm') ? 'helm' : 'systemd',
    url:
      fixed(
        'url',
        earlier?.url,
        /^https:\/\/[a-z\d.-]{1,253}(:(?!8443)\d{1,4})?\/?$/i,
        'https://HOST, without a path',
      ) ?? '',
    issuer: fixed('issuer', earlier?.issuer, /^https:\/\/[\w./:%~-]{1,500}$/, 'an https:// URL') ?? '',
    clientId:
      fixed('client-id', earlier?.clientId, /^[\w.:@/-]{1,300}$/, 'the ID that your provider shows') ?? '',
    postgres,
    extras,
    team: {
      operators: all('operators'),
      backups: [],
      emergency: all('emergency'),
      operatorGroups: all('operatorGroups'),
      auditorGroups: all('auditorGroups'),
    },
  }
  try {
    requireTeam(answers.team)
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    problems.push(error.message)
  }
  if (problems.length > 0) throw new UsageError(problems.join('\n'))
  return answers
}

/** Reads the files that the flags name. Throws `UsageError`. */
export function readGivenFiles(flags: Flags) {
  const read = (flag: string, isValid: (text: string) => unknown, expected: string): string | undefined => {
    const file = flags.text(flag)
    const text = file === undefined ? undefined : orElse(() => requireIntact(readTextSync(file)).trim())
    if (file === undefined || (text && orElse(() => isValid(text)))) return text
    throw invalidValue(`--${flag}`, file, `a readable UTF-8 file with ${expected}`)
  }
  return {
    clientSecret: read(
      'client-secret-file',
      (text) => /^[ -&(-~]{1,2000}$/.test(text),
      'one line, without an apostrophe',
    ),
    ca: read('ca', (text) => new X509Certificate(text), 'a PEM certificate'),
  }
}
