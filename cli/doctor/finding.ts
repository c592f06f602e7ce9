/** The checks, in the order that their findings are printed. */
export const doctorChecks = [
  'settings',
  'temporal',
  'workers',
  'runs',
  'record',
  'keys',
  'policy',
  'schedules',
  'services',
  'notices',
  'hosts',
  'backups',
] as const

export type DoctorCheck = (typeof doctorChecks)[number]

/** One result of `quorate doctor`. */
export interface DoctorFinding {
  readonly check: DoctorCheck
  /**
   * A `problem` prevents runs from working, but a `warning` does not. `unknown` means that the check cannot be done
   * from here.
   */
  readonly state: 'ok' | 'warning' | 'problem' | 'unknown'
  readonly text: string
  /** How to fix it. Empty only if the state is `ok`. */
  readonly remedy: string
}

/** Returns constructors for the findings of one check. */
export function findingsOf(check: DoctorCheck) {
  const of =
    (state: DoctorFinding['state']) =>
    (text: string, remedy: string): DoctorFinding => ({ check, state, text, remedy })
  return {
    ok: (text: string) => of('ok')(text, ''),
    warning: of('warning'),
    problem: of('problem'),
    unknown: of('unknown'),
  }
}

/** The remedy for an error whose message already says what to do. */
export const seeMessageRemedy = 'Fix the issue described above, then run `quorate doctor` again.'
