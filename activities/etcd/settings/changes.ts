/** Changed settings by flag; "" removes one. */
export type Changes = Readonly<Record<string, string>>

/**
 * Parses `flag=value` texts with or without dashes; `flag=` removes a setting. `fixed` has the flags that may not be given,
 * with the reason. Returns the errors as `problems`, one sentence each. Pure.
 */
export function parseChanges(texts: readonly string[], fixed: Changes = {}) {
  const settings: Record<string, string> = {}
  const problems: string[] = []
  for (const text of rejoined(texts)) {
    const [, flag, given = ''] = setting.exec(text) ?? []
    const value = given.trim()
    if (flag === undefined)
      problems.push(
        `"${text}" is not a setting: write FLAG=VALUE, such as quota-backend-bytes=8589934592, or FLAG= to remove it.`,
      )
    else if (Object.hasOwn(settings, flag)) problems.push(`${flag} is given twice.`)
    else if (/[\n\r]/.test(value)) problems.push(`${flag} cannot have a value with several lines.`)
    else if (Object.hasOwn(fixed, flag)) problems.push(`${flag} cannot be changed here: ${fixed[flag]}.`)
    else settings[flag] = value
  }
  return { settings, problems }
}

const setting = /^\s*(?:--?)?([a-z][a-z0-9-]*)\s*=(.*)$/s

/** A command line splits a list at its commas, also those in a value: `cipher-suites=A,B`. */
function rejoined(texts: readonly string[]): readonly string[] {
  const whole: string[] = []
  for (const text of texts) {
    const continues = !setting.test(text) && /=./.test(whole.at(-1) ?? '')
    whole.push(continues ? `${whole.pop()},${text}` : text)
  }
  return whole
}
