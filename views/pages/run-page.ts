/** A namespace in a Temporal UI. */
export interface UiNamespace {
  /** The address of the UI, such as `http://localhost:8233`. */
  readonly base: string
  readonly namespace: string
}

/** The URL of the list of runs, as Temporal UI 2.54 has it. */
export const runsPage = ({ base, namespace }: UiNamespace): string =>
  `${base.replace(/\/+$/, '')}/namespaces/${encodeURIComponent(namespace)}/workflows`

/** The URL of a run. Several runs may have one ID: without the `key` of one, the UI opens the newest. */
export const runPage = (ui: UiNamespace, id: string, key?: string): string =>
  `${runsPage(ui)}/${encodeURIComponent(id)}${key === undefined ? '' : `/${encodeURIComponent(key)}/timeline`}`

/** The UI address of Temporal Cloud, if the server belongs to it. Other servers do not reveal theirs. */
export function cloudUi(address: string): string | undefined {
  return /\.(tmprl\.cloud|api\.temporal\.io)(:\d+)?$/.test(address) ? 'https://cloud.temporal.io' : undefined
}

/** A namespace with the task queue of Quorate. With "" as its base, links work only inside the UI. */
export interface UiPaths extends UiNamespace {
  readonly taskQueue: string
}

/** The URL of the start form. It ends with the ID. The form loads the input of an earlier run with this ID. */
export const startPage = ({ taskQueue, ...ui }: UiPaths, workflowType: string, workflowId: string): string =>
  `${runsPage(ui)}/start-workflow?taskQueue=${encodeURIComponent(taskQueue)}&workflowType=${encodeURIComponent(workflowType)}&workflowId=${encodeURIComponent(workflowId)}`

/** The ID of the workflow that shows clusters and runbooks. */
export const catalogueId = (taskQueue: string): string => `${taskQueue}-START-HERE`

/** The URL of a run in the pages of `quorate audit serve`. */
export const reportPage = (base: string, run: string): string =>
  `${base.replace(/\/+$/, '')}/runs/${encodeURIComponent(run)}`

/** The URL of a run, or of the form of a runbook, in the console. With "" as its base it is a path. */
export const consolePage = (base: string, kind: 'live' | 'runbooks' | 'plans', name: string): string =>
  `${base.replace(/\/+$/, '')}/${kind}/${encodeURIComponent(name)}`

/** The part of a Temporal query that leaves out the workflows that only serve runs. */
export const withoutHelpers = [
  'quorateLock',
  'quorateActivity',
  'quorateAlerts',
  'quorateCatalogue',
  'quorateContinuousBackup',
]
  .map((type) => `WorkflowType != "${type}"`)
  .join(' AND ')
