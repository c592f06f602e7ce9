import { existsSync, readFileSync, statSync } from 'node:fs'
import { counted } from '../../../audit/report/times.ts'
import { hasUnknownKey, type VerificationFinding, type Verification } from '../../../audit/record/store.ts'
import { fingerprint } from '../../../audit/verify/seal-key.ts'
import { orElse } from '../../../dsl/util/attempt.ts'
import { type Command, type Invocation, UsageError, exitCodes } from '../../command.ts'
import { recordFlag, withRecord } from '../../record.ts'
import { installedTrust, keyAdvice, type AuditTrust } from '../../trust.ts'
import { countProgress } from '../../view/count-progress.ts'
import { hanging, plainLine } from '../../view/terminal.ts'

/** Flags for trusted keys and anchors (copies of checkpoints stored outside the audit log). */
export const trustFlags = {
  key: {
    multiple: true,
    value: 'FILE',
    help: "a public key (PEM) to trust instead of this machine's key files; can be repeated",
  },
  anchors: { multiple: true, value: 'FILE', help: 'a file that contains anchors, such as a syslog file' },
}

export const verifyCommand: Command = {
  name: 'audit verify',
  usage: '[BUNDLE] [--key FILE] [--anchors FILE]',
  summary: 'check the audit log or a run bundle for tampering',
  details: `Checks all events and seals, and reports the first invalid event in each run. Verifying a bundle needs neither the audit log nor
Temporal. Trusts the keys in --key, or else the key files of this machine's installation, but never a key that is only in the log. Get keys and anchors from a trusted source. Anyone with write access to the audit log must be unable to modify that source. Without anchors, the check cannot
detect that the newest runs were removed along with their seals. Exits with code 1 on tampering, on an unknown key and if no event is sealed.`,
  flags: { ...trustFlags, ...recordFlag },
  positionals: { min: 0, max: 1 },
  async run(invocation) {
    const { flags, terminal, positionals } = invocation
    const trust = await readTrust(invocation)
    const { verify } = await import('../../../audit/verify/verify.ts')
    const { openBundle } = await import('../../../audit/verify/bundle-read.ts')
    const [bundle] = positionals
    if (bundle !== undefined && !existsSync(bundle)) throw new UsageError(`File ${bundle} not found.`)
    const progress = (runs: number) => countProgress(terminal.err, runs, 'runs', 1000)
    const found =
      bundle === undefined
        ? await withRecord(invocation, (store) => verify(store, { ...trust, progress }))
        : await verify(await openBundle(bundle), trust)
    // Anyone can recompute a hash chain that has no seal.
    const isUnsealed = found.ok && found.events > 0 && found.checkpoints === 0
    const result = { ...found, ok: found.ok && !isUnsealed }
    if (flags.on('json')) terminal.out(JSON.stringify(result, null, 2))
    else print(found, isUnsealed, invocation)
    return result.ok ? exitCodes.done : exitCodes.failed
  },
}

export async function readTrust(invocation: Invocation): Promise<AuditTrust> {
  const { flags } = invocation
  const { readAnchors } = await import('../../../audit/verify/anchor-line.ts')
  const keys = flags.texts('key').map(keyIn)
  const anchors = flags.texts('anchors').flatMap((file) => readAnchors(contentOf(file, 'anchors')))
  if (flags.texts('anchors').length > 0 && anchors.length === 0)
    throw new UsageError(
      'No anchors found in the --anchors files. An anchor is a line that contains "quorate-anchor v1".',
    )
  return { ...installedTrust(invocation), ...(keys.length === 0 ? {} : { trusted: keys }), anchors }
}

function keyIn(file: string): string {
  const key = contentOf(file, 'key')
  if (orElse(() => fingerprint(key)) !== undefined) return key
  throw new UsageError(`Invalid --key value: ${file} is not a key in PEM format, such as seal.pem.pub.`)
}

function contentOf(file: string, flag: string): string {
  if (!existsSync(file) || !statSync(file).isFile())
    throw new UsageError(`Invalid --${flag} value: ${file} is not a file.`)
  return readFileSync(file, 'utf8')
}

function print(found: Verification, isUnsealed: boolean, invocation: Invocation): void {
  const { events, checkpoints, anchored, signers, wrong, notes } = found
  const { terminal } = invocation
  const { columns } = terminal.size()
  const say = (mark: string, text: string): void =>
    hanging(text, columns, `  ${mark} `, 4).forEach((line) => terminal.out(line))
  const counts = `${counted(events, 'event')}, ${counted(checkpoints, 'checkpoint')}, ${anchored} compared with anchors`
  if (wrong.length > 0) terminal.out(`FAILED: ${counted(wrong.length, 'finding')} in ${counts}.`)
  else if (hasUnknownKey(found))
    terminal.out(`UNKNOWN KEY: a signing key is known only from the audit log, in ${counts}.`)
  else if (isUnsealed) terminal.out(`NOT SEALED: no signature covers the ${counted(events, 'event')}.`)
  else terminal.out(`Verified: ${counts}.`)
  const incomplete = notes.filter((finding) => finding.incomplete).length
  if (incomplete > 0) terminal.out(`Incomplete: ${counted(incomplete, 'run')}.`)
  for (const finding of wrong) say('✖', sentenceOf(finding))
  for (const signer of signers)
    say('·', `Signed by ${signer.fingerprint} (${signer.trusted ? 'trusted' : 'unknown'}).`)
  for (const finding of notes) say('·', sentenceOf(finding))
  if (hasUnknownKey(found)) terminal.out(keyAdvice(invocation))
}

function sentenceOf({ run, workflow = run, seq, message }: VerificationFinding): string {
  if (workflow === undefined) return plainLine(message)
  return plainLine(`${workflow}${seq === undefined ? '' : `, event ${seq}`}: ${message}`)
}
