/** The input key that holds a run's options. No runbook can have an input with this name. */
export const runOptionsKey = '@run'

/** The blank options included in example input for the Temporal UI, for users to fill in. */
export const optionsToFillIn = { [runOptionsKey]: { by: '', reason: '' } }
