import type { Survey } from '../judge/honesty.ts'
import type { Session } from './session.ts'

/** `done`: the person has done it. `left`: the statement is true, and the story ends. Undefined: it is not true. */
type Work = (session: Session, survey: Survey) => 'done' | 'left' | undefined

export const manualWork: Readonly<Record<string, Work>> = {}
