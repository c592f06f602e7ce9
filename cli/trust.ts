import { dirname, join } from 'node:path'
import { hasUnknownKey, type Verification } from '../audit/record/store.ts'
import { readInstalledKeys } from '../audit/verify/installed-keys.ts'
import { integrityOf, isTampered, tamperedText } from '../audit/verify/integrity.ts'
import type { VerifyOptions } from '../audit/verify/verify.ts'
import { type ExitCode, exitCodes, setting } from './command.ts'
import { homeDirectory, persistentStateDirectory, stateDirectory } from './home.ts'
import { isDatabase, type RecordChoice, recordPlace, sealKeyFile } from './record.ts'
import { installRoot } from './settings.ts'
import { listLocalWorkspaces } from './stack/local-place.ts'
import { plainLine, type Terminal } from './view/terminal.ts'

/** The keys and anchors for verifying the audit log. */
export interface AuditTrust extends VerifyOptions {
  /** True if this machine has a key of this very audit log, so that a seal by another key is a failure. */
  readonly expectsKey: boolean
}

/**
 * Trusts the key files of this machine's installations. A key next to a file that `--record` names is not among them,
 * because whoever supplied that file can have supplied the key.
 */
export function installedTrust({ flags, environment }: RecordChoice): AuditTrust {
  const [configured, place] = [undefined, flags?.text('record')].map((given) =>
    recordPlace(given, environment),
  )
  const isOwn = place === configured || setting(environment, 'QUORATE_AUDIT_KEY') !== undefined
  const [own, installed] = [sealKeyFile({ environment }), join(installRoot, 'seal.pem')]
  const states = [
    stateDirectory(environment),
    persistentStateDirectory(environment),
    ...['up', 'demo'].map((name) => join(homeDirectory(environment), name)),
    ...listLocalWorkspaces(environment).map(({ directory }) => directory),
  ]
  const paths = [own, installed, ...states.map((state) => join(state, 'audit', 'seal.pem'))]
  const expected = [...(isOwn ? [own] : []), ...(isDatabase(place ?? '') ? [installed] : [])]
  return { expectsKey: readInstalledKeys(expected).size > 0, isInstalled: amongKeysOf(paths) }
}

/** Reads the files again for an unknown key, because a site may start before the worker that creates it. */
function amongKeysOf(paths: readonly string[]): (fingerprint: string) => boolean {
  let known: ReadonlySet<string> = new Set()
  return (key) => known.has(key) || (known = readInstalledKeys(paths)).has(key)
}

/** Returns instructions for trusting an unknown key. */
export const keyAdvice = ({ environment }: RecordChoice): string =>
  `If the unknown key is a worker's, get its .pub file from that worker, and pass it to \`quorate audit verify\` with --key or save it as ${join(dirname(sealKeyFile({ environment })), 'seal-NAME.pem.pub')}. Otherwise, someone has rewritten the audit log. See "Give audit verify its keys" in CHANGELOG.md.`

/** The runs that a command has printed and what their verification found. */
export interface CheckedRuns {
  /** Descriptions of tampering. */
  readonly wrong: readonly string[]
  /** True if a seal has a key that is known only from the audit log. */
  readonly hasUnknownKey: boolean
}

/** Describes the verification of one run. */
export function checkedOf(workflow: string, verification: Verification): CheckedRuns {
  const integrity = integrityOf(verification)
  const findings = verification.wrong.map(({ message }) => message)
  return {
    wrong: isTampered(integrity) ? [[tamperedText(workflow, integrity), ...findings].join(' ')] : [],
    hasUnknownKey: hasUnknownKey(verification),
  }
}

/** Prints tampering and unknown keys, and returns the matching exit code. */
export function reportChecked(
  invocation: RecordChoice & { readonly terminal: Terminal },
  { expectsKey }: AuditTrust,
  checked: CheckedRuns,
): ExitCode {
  const { terminal } = invocation
  for (const message of checked.wrong) terminal.err(`FAILED: ${plainLine(message)}`)
  if (checked.hasUnknownKey)
    terminal.err(`UNKNOWN KEY: a signing key is known only from the audit log. ${keyAdvice(invocation)}`)
  return checked.wrong.length > 0 || (checked.hasUnknownKey && expectsKey) ? exitCodes.failed : exitCodes.done
}
