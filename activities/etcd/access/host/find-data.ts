import type { ActionContext } from '../../../engine/action/action.ts'
import { readDataDirectories } from './data-directories.ts'
import { etcdHost, type OnHost } from './etcd-host.ts'
import { asidePrefix, suffixOf } from './names.ts'

/** Returns the data directories on a host. `aside` lists the paths that this run has moved aside. */
export async function findData(asked: OnHost, context: ActionContext) {
  const { remote: host, layout } = etcdHost(asked, context)
  const { dataDir } = layout
  const dirs = await readDataDirectories(host, layout)
  const prefix = asidePrefix(context.run)
  const aside = dirs.aside
    .map(({ path }) => path)
    .filter((path) => suffixOf(dataDir, path).startsWith(prefix))
  return { host, layout, dataDir, dirs, aside }
}
