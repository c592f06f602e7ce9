/** A namespace in a Temporal UI. */
export interface UiNamespace {
  /** The base URL of the UI, such as `http://localhost:8233`. */
  readonly base: string
  readonly namespace: string
}

/** The URL of the run list, as of Temporal UI 2.54. */
export const runsPage = ({ base, namespace }: UiNamespace): string =>
  `${base.replace(/\/+$/, '')}/namespaces/${encodeURIComponent(namespace)}/workflows`

/** The URL of a run. Several runs can share an ID; without a `key`, the UI opens the newest. */
export const runPage = (ui: UiNamespace, id: string, key?: string): string =>
  `${runsPage(ui)}/${encodeURIComponent(id)}${key === undefined ? '' : `/${encodeURIComponent(key)}/timeline`}`

/** Returns the Temporal Cloud UI URL if the server is in Temporal Cloud. Other servers do not reveal their UI URL. */
export function cloudUi(address: string): string | undefined {
  return /\.(tmprl\.cloud|api\.temporal\.io)(:\d+)?$/.test(address) ? 'https://cloud.temporal.io' : undefined
}

/** A namespace and Quorate's task queue. If `base` is "", links only work inside the UI. */
export interface UiPaths extends UiNamespace {
  readonly taskQueue: string
}

/** The URL of the start form, ending with the workflow ID. The form loads the input of an earlier run with that ID. */
export const startPage = ({ taskQueue, ...ui }: UiPaths, workflowType: string, workflowId: string): string =>
  `${runsPage(ui)}/start-workflow?taskQueue=${encodeURIComponent(taskQueue)}&workflowType=${encodeURIComponent(workflowType)}&workflowId=${encodeURIComponent(workflowId)}`

/** The ID of the workflow that shows clusters and runbooks. */
export const catalogueId = (taskQueue: string): string => `${taskQueue}-START-HERE`

/** The URL of a run on the site served by `quorate audit serve`. */
export const reportPage = (base: string, run: string): string =>
  `${base.replace(/\/+$/, '')}/runs/${encodeURIComponent(run)}`

/** The console URL of a run or of a runbook's form. If `base` is "", the result is just a path. Its query is kept. */
export const consolePage = (
  base: string,
  kind: 'live' | 'logs' | 'runbooks' | 'plans' | 'clusters' | 'history',
  name: string,
): string => base.replace(/\/*(\?.*)?$/, (_, query = '') => `/${kind}/${encodeURIComponent(name)}${query}`)

/** A Temporal query clause that excludes helper workflows, such as locks, from a list of runs. */
export const withoutHelpers = [
  'quorateLock',
  'quorateActivity',
  'quorateAlerts',
  'quorateCatalogue',
  'quorateContinuousBackup',
]
  .map((type) => `WorkflowType != "${type}"`)
  .join(' AND ')

/** A Temporal query for all runs. It needs no search attribute, which a run with invalid input never sets. */
export const runsQuery = (taskQueue: string): string =>
  `TaskQueue = ${JSON.stringify(taskQueue)} AND ${withoutHelpers} AND WorkflowType != "quoratePlan"`
