import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { isNoHost } from '../../dsl/inventory/backup-settings.ts'
import { workerBackups, workersMachine } from '../../dsl/inventory/workers-machine.ts'
import { isJsonList, isJsonMap, type Json, own, type Values } from '../../dsl/util/json.ts'

/**
 * Returns why a step of an unsigned backup, drill or inspection must not use a file. Anyone can start such a run and
 * then act as its workflow, so each `path` must be among the backups or the restored copies of the `host` beside it.
 */
export function whyOutsideBackups(
  input: Values,
  clusters: readonly string[],
  inventory: Inventory,
  stateDirectory?: string,
): string | undefined {
  const places = clusters.flatMap((name) => own(inventory.clusters, name)?.backup?.places ?? [])
  const directoriesOn = (name: string): readonly string[] => {
    if (name === workersMachine) return stateDirectory === undefined ? [] : [workerBackups(stateDirectory)]
    const { workDir } = own(inventory.hosts, name) ?? {}
    return [
      ...places.filter(({ host }) => (host ?? (workDir && name)) === name).map(({ directory }) => directory),
      ...(workDir === undefined ? [] : [`${workDir}/backups`, `${workDir}/restore`]),
    ]
  }
  const isInside = ({ host, path }: File): boolean =>
    !path.split('/').includes('..') &&
    directoriesOn(host).some((directory) =>
      directory === '' ? isNoHost(host) : path.startsWith(`${directory.replace(/\/+$/, '')}/`),
    )
  const outside = filesIn(input).find((file) => !isInside(file))
  return (
    outside &&
    `its run is not signed, and ${outside.path} on ${outside.host} is not in a backup destination of the inventory`
  )
}

interface File {
  readonly host: string
  readonly path: string
}

/** Finds `path` with `host`, `changesPath` with `changesHost`, and so on, at any depth. */
function filesIn(value: Json | undefined): readonly File[] {
  if (value === undefined) return []
  if (isJsonList(value)) return value.flatMap(filesIn)
  if (!isJsonMap(value)) return []
  return Object.entries(value).flatMap(([name, path]) => {
    if (typeof path !== 'string' || path === '' || !/^path$|Path$/.test(name)) return filesIn(path)
    const host = own(value, name.replace(/^path$/, 'host').replace(/Path$/, 'Host'))
    return [{ host: typeof host === 'string' ? host : '', path }]
  })
}
