import { type AlertRules, defaultAlertRules, readAlertRules } from '../../dsl/alerts/rules.ts'
import { readSettingsFile } from '../settings/settings-file.ts'

/** Loads the alert rules. Throws `InputError` if the file is unreadable or invalid, listing all of its problems. */
export async function loadAlertRules(file: string | undefined): Promise<AlertRules> {
  if (file === undefined) return defaultAlertRules
  return readSettingsFile('The alert rules file', file, 'fix it or unset QUORATE_ALERTS.', readAlertRules)
}
