/** The workflow type that handles alerts. It cannot clash with a runbook, because runbook names are lowercase. */
export const incidentWorkflow = 'quorateIncident'
