import { type Policy, readPolicy } from '../../dsl/policy/policy.ts'
import { invalidFile, readSettingsFile } from './settings-file.ts'

/**
 * Reads the policy. Undefined if no file is given, which means that everybody may decide. Throws `InputError` if the
 * file cannot be read, or with all its problems.
 */
export async function loadPolicy(file: string | undefined): Promise<Policy | undefined> {
  if (file === undefined) return undefined
  const advice = 'repair it, or unset QUORATE_POLICY if everybody may decide.'
  const text = await readSettingsFile('The policy', file, advice)
  const checked = readPolicy(file, text)
  if (!checked.ok) throw invalidFile('The policy', file, text, checked.problems)
  return checked.value
}

/** Returns a reader of the policy as it was last valid. It parses the file only when its text has changed. */
export function keepPolicy(
  file: string | undefined,
  first: Policy | undefined,
): () => Promise<Policy | undefined> {
  let last = { text: '', policy: first }
  return async () => {
    const text =
      file === undefined ? '' : await readSettingsFile('The policy', file, '').catch(() => last.text)
    if (text === last.text) return last.policy
    const checked = readPolicy(file ?? '', text)
    last = { text, policy: checked.ok ? checked.value : last.policy }
    return last.policy
  }
}
