/** Changed settings by flag; "" removes one. */
export type Changes = Readonly<Record<string, string>>

export interface ReadChanges {
  readonly settings: Changes
  /** Errors in the texts, one sentence each. */
  readonly problems: readonly string[]
}

/** Parses `flag=value` texts with or without dashes; `flag=` removes a setting. Pure. */
export function readChanges(texts: readonly string[]): ReadChanges {
  const settings: Record<string, string> = {}
  const problems: string[] = []
  for (const text of rejoined(texts)) {
    const [, flag, value] = setting.exec(text) ?? []
    const problem =
      flag === undefined || value === undefined
        ? `"${text}" is not a setting: write FLAG=VALUE, such as quota-backend-bytes=8589934592, or FLAG= to remove it.`
        : whyNotChanged(flag, value.trim(), settings)
    if (problem !== undefined) problems.push(problem)
    else if (flag !== undefined && value !== undefined) settings[flag] = value.trim()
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

function whyNotChanged(flag: string, value: string, already: Changes): string | undefined {
  if (Object.hasOwn(already, flag)) return `${flag} is given twice.`
  if (/[\n\r]/.test(value)) return `${flag} cannot have a value with several lines.`
  const reason = fixed[flag]
  return reason === undefined ? undefined : `${flag} cannot be changed here: ${reason}.`
}

const identity = 'it identifies the member and its data'
const addresses = 'addresses belong to the membership and the inventory'
const forming = 'it is only used when a cluster is created'

/** The settings that cannot be changed, with the reason. */
const fixed: Readonly<Record<string, string>> = {
  name: identity,
  'data-dir': identity,
  'wal-dir': identity,
  'config-file': 'the inventory says where the configuration is',
  'listen-peer-urls': addresses,
  'listen-client-urls': addresses,
  'initial-advertise-peer-urls': addresses,
  'advertise-client-urls': addresses,
  'initial-cluster': forming,
  'initial-cluster-state': forming,
  'initial-cluster-token': forming,
  discovery: forming,
  'discovery-token': forming,
  'discovery-endpoints': forming,
  'discovery-srv': forming,
  'force-new-cluster': 'it makes a cluster of one member and destroys the others',
}
