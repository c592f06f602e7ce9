import type { Values } from '../util/json.ts'

/** The inputs by which actions name the hosts and members that they change. */
export const subjectInputs = ['host', 'hosts', 'to', 'member', 'members'] as const

export const subjectNames = (input: Readonly<Partial<Values>>): readonly string[] =>
  subjectInputs
    .flatMap((name) => input[name] ?? [])
    .filter((name): name is string => typeof name === 'string' && name !== '')
