/**
 * The workflows in the bundle. Temporal starts the export whose name matches the workflow type. Any other type is a
 * runbook name and starts the default export.
 */
export { quorateActivity } from './run/elsewhere.ts'
export { quorateAlerts } from './incident/alerts-workflow.ts'
export { quorateCatalogue } from './catalogue/catalogue.ts'
export { quorateContinuousBackup } from './backup/continuous-backup.ts'
export { quorateFleet } from './fleet/fleet.ts'
export { quorateIncident } from './incident/incident-workflow.ts'
export { quorateLock } from './run/lock.ts'
export { quoratePlan } from './plan/plan-workflow.ts'
export { runWorkflow as default } from './run/run-workflow.ts'
