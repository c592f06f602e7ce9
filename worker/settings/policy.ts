import { readText } from '../../activities/common/text-file.ts'
import { type Policy, readPolicy } from '../../dsl/policy/policy.ts'
import { readSettingsFile } from './settings-file.ts'

/**
 * Reads the policy. Returns undefined if no file is given. Throws
 * `InputError` if the file is unreadable or invalid.
 */
export async function loadPolicy(file: string | undefined): Promise<Policy | undefined> {
  if (file === undefined) return undefined
  const advice = 'fix it, or unset QUORATE_POLICY.'
  return readSettingsFile('The policy', file, advice, readPolicy)
}

/** Returns a function that yields the last valid policy. It reparses the file only when the text has changed. */
export function keepPolicy(
  file: string | undefined,
  first: Policy | undefined,
): () => Promise<Policy | undefined> {
  let last = { text: '', policy: first }
  return async () => {
    if (file === undefined) return first
    const text = await readText(file).catch(() => last.text)
    if (text === last.text) return last.policy
    const checked = readPolicy(file, text)
    last = { text, policy: checked.ok ? checked.value : last.policy }
    return last.policy
  }
}
