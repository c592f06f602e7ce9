import { type AlertRules, defaultAlertRules, readAlertRules } from '../../dsl/alerts/rules.ts'
import { invalidFile, readSettingsFile } from '../settings/settings-file.ts'

/** Loads the alert rules. Throws `InputError` if the file is unreadable or invalid, listing all of its problems. */
export async function loadAlertRules(file: string | undefined): Promise<AlertRules> {
  if (file === undefined) return defaultAlertRules
  const title = 'The alert rules file'
  const text = await readSettingsFile(title, file, 'fix it or unset QUORATE_ALERTS.')
  const checked = readAlertRules(file, text)
  if (!checked.ok) throw invalidFile(title, file, text, checked.problems)
  return checked.value
}
