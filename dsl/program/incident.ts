/** The type of the workflow that answers alerts. It cannot be a runbook, because their names have no capital letters. */
export const incidentWorkflow = 'quorateIncident'
