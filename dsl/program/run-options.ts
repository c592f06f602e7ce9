/** The key of a run's options in its input. No runbook can have an input with this name. */
export const runOptionsKey = '@run'

/** The options that an example for the Temporal UI asks people to fill in. */
export const optionsToFillIn = { [runOptionsKey]: { by: '', reason: '' } }
