export type DoctorCheck =
  'settings' | 'temporal' | 'workers' | 'record' | 'keys' | 'policy' | 'notices' | 'hosts'

/** What `quorate doctor` has found. */
export interface DoctorFinding {
  readonly check: DoctorCheck
  /** A `problem` keeps runs from working, a `warning` does not. `unknown` could not be seen from here. */
  readonly state: 'ok' | 'warning' | 'problem' | 'unknown'
  readonly text: string
  /** What to do. "" only if the state is `ok`. */
  readonly remedy: string
}

/** Returns the functions that make the findings of one check. */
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

/** The remedy for an error that says itself what to do. */
export const asSaid = 'Do as the message says, and run `quorate doctor` again.'
