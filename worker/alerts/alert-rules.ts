import { type AlertRules, defaultAlertRules, readAlertRules } from '../../dsl/alerts/rules.ts'
import { invalidFile, readSettingsFile } from '../settings/settings-file.ts'

/** Reads the rules for alerts. Throws `InputError` if the file cannot be read, or with all its problems. */
export async function loadAlertRules(file: string | undefined): Promise<AlertRules> {
  if (file === undefined) return defaultAlertRules
  const title = 'The file of rules for alerts'
  const text = await readSettingsFile(title, file, 'repair it, or unset QUORATE_ALERTS.')
  const checked = readAlertRules(file, text)
  if (!checked.ok) throw invalidFile(title, file, text, checked.problems)
  return checked.value
}
