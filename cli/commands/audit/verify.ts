import { existsSync, readFileSync, statSync } from 'node:fs'
import { counted } from '../../../audit/report/times.ts'
import type { VerificationFinding, Verification } from '../../../audit/record/store.ts'
import { type Command, type Flags, UsageError, exitCodes } from '../../command.ts'
import { recordFlag, withRecord } from '../../record.ts'
import { hanging, type Terminal } from '../../view/terminal.ts'

/** Flags for trusted keys and anchors (copies of checkpoints stored outside the audit log). */
export const trustFlags = {
  key: {
    multiple: true,
    value: 'FILE',
    help: 'a trusted public key (PEM); signatures by other keys are rejected',
  },
  anchors: { multiple: true, value: 'FILE', help: 'a file that contains anchors, such as a syslog file' },
}

export const verifyCommand: Command = {
  name: 'audit verify',
  usage: '[BUNDLE] [--key FILE] [--anchors FILE]',
  summary: 'check the audit log or a run bundle for tampering',
  details: `Checks all events and seals, and reports the first invalid event in each run. Verifying a bundle needs neither the audit log nor
Temporal. Get keys and anchors from a trusted source. Anyone with write access to the audit log must be unable to modify that source. Without anchors, the check cannot
detect that the newest runs were removed along with their seals. Exits with code 1 if verification fails.`,
  flags: { ...trustFlags, ...recordFlag },
  positionals: { min: 0, max: 1 },
  async run(invocation) {
    const { flags, terminal, positionals } = invocation
    const trust = await readTrustFlags(flags)
    const { verify } = await import('../../../audit/verify/verify.ts')
    const { openBundle } = await import('../../../audit/verify/bundle-read.ts')
    const [bundle] = positionals
    if (bundle !== undefined && !existsSync(bundle)) throw new UsageError(`File ${bundle} not found.`)
    const result =
      bundle === undefined
        ? await withRecord(invocation, (store) => verify(store, trust))
        : await verify(await openBundle(bundle), trust)
    if (flags.on('json')) terminal.out(JSON.stringify(result, null, 2))
    else print(result, terminal)
    return result.ok ? exitCodes.done : exitCodes.failed
  },
}

export async function readTrustFlags(flags: Flags) {
  const { readAnchors } = await import('../../../audit/verify/anchor-line.ts')
  const keys = flags.texts('key').map((file) => contentOf(file, 'key'))
  const anchors = flags.texts('anchors').flatMap((file) => readAnchors(contentOf(file, 'anchors')))
  if (flags.texts('anchors').length > 0 && anchors.length === 0)
    throw new UsageError(
      'No anchors found in the --anchors files. An anchor is a line that contains "quorate-anchor v1".',
    )
  return { ...(keys.length === 0 ? {} : { trusted: keys }), anchors }
}

function contentOf(file: string, flag: string): string {
  if (!existsSync(file) || !statSync(file).isFile())
    throw new UsageError(`Invalid --${flag} value: ${file} is not a file.`)
  return readFileSync(file, 'utf8')
}

function print(
  { ok, events, checkpoints, anchored, signers, wrong, notes }: Verification,
  terminal: Terminal,
): void {
  const { columns } = terminal.size()
  const say = (mark: string, text: string): void =>
    hanging(text, columns, `  ${mark} `, 4).forEach((line) => terminal.out(line))
  const counts = `${counted(events, 'event')}, ${counted(checkpoints, 'checkpoint')}, ${anchored} compared with anchors`
  terminal.out(ok ? `Verified: ${counts}.` : `FAILED: ${counted(wrong.length, 'finding')} in ${counts}.`)
  const incomplete = notes.filter((finding) => finding.incomplete).length
  if (incomplete > 0) terminal.out(`Incomplete: ${counted(incomplete, 'run')}.`)
  for (const finding of wrong) say('✖', sentenceOf(finding))
  for (const { fingerprint, trusted } of signers)
    say('·', `Signed by ${fingerprint}${trusted ? ' (trusted)' : ''}.`)
  for (const finding of notes) say('·', sentenceOf(finding))
}

function sentenceOf({ workflow, seq, message }: VerificationFinding): string {
  if (workflow === undefined) return message
  return `${workflow}${seq === undefined ? '' : `, event ${seq}`}: ${message}`
}
