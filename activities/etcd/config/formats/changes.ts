/** New values by flag name; "" removes the setting. */
export type Changes = Readonly<Record<string, string>>

/**
 * Parses `flag=value` strings, with or without leading dashes; `flag=` removes a setting. `fixed` maps each flag that
 * cannot be changed to the reason. Errors are returned in `problems`.
 */
export function parseChanges(texts: readonly string[], fixed: Changes = {}) {
  const settings: Record<string, string> = {}
  const problems: string[] = []
  for (const text of rejoined(texts)) {
    const [, flag, given = ''] = setting.exec(text) ?? []
    const value = given.trim()
    if (flag === undefined)
      problems.push(
        `Invalid setting "${text}". Use FLAG=VALUE, such as quota-backend-bytes=8589934592, or FLAG= to remove a setting.`,
      )
    else if (Object.hasOwn(settings, flag)) problems.push(`${flag} is specified more than once.`)
    else if (/[\n\r]/.test(value)) problems.push(`${flag} cannot have a multi-line value.`)
    else if (Object.hasOwn(fixed, flag)) problems.push(`${flag} cannot be changed here: ${fixed[flag]}.`)
    else settings[flag] = value
  }
  return { settings, problems }
}

const setting = /^\s*(?:--?)?([a-z][a-z0-9-]*)\s*=(.*)$/s

/** Rejoins values that the CLI split at commas when it parsed the list, as in `cipher-suites=A,B`. */
function rejoined(texts: readonly string[]): readonly string[] {
  const whole: string[] = []
  for (const text of texts) {
    const continues = !setting.test(text) && /=./.test(whole.at(-1) ?? '')
    whole.push(continues ? `${whole.pop()},${text}` : text)
  }
  return whole
}
