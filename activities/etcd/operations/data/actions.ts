import { z } from 'zod'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { lastRanNote } from '../../access/host/last-ran-here.ts'
import { moveWords, setAsideWords, stagingSuffix, suffixOf } from '../../access/host/names.ts'
import { activateScript, deactivateScript, putBackScript, setAsideScript } from '../../access/host/scripts.ts'
import { isMadeBy } from '../../access/host/made-by-run.ts'
import { readTextOnHost } from '../../../host/inspect/text-on-host.ts'
import {
  activationNote,
  activationWords,
  closed,
  copyVerified,
  findFormerData,
  freeForCopy,
  freeForFormer,
  movable,
  oneAside,
} from './preconditions.ts'
import { type OnHost, etcdHost, runScript } from '../../access/host/etcd-host.ts'
import { findData } from '../../access/host/find-data.ts'

/** All four actions rename a data directory on a host. */
const renames = {
  effect: 'change',
  subject: ['host', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster that the data belongs to'),
    host: z.string().describe('The host of the data directory'),
  }),
  output: z.strictObject({
    path: z.string().describe('The new path of the directory; "" if there was none'),
  }),
  example: { cluster: 'demo', host: 'host-1' },
} as const

export const setAside = defineAction({
  name: 'dir.setAside',
  title: 'move data directory aside',
  replaces: 'member',
  doc: 'Renames the data directory to DATADIR.quorate-RUN-TIME on the same file system, so that etcd can no longer start from that data. If the directory is a mount point or a symbolic link, moves its contents to DATADIR/.quorate-RUN-TIME instead. A separate write-ahead log directory (walDir in the inventory) gets the same suffix and is restored together with the data. Deletes nothing. Does nothing if there is no data directory.',
  needs: ['host', 'process'],
  ...renames,
  preconditions: [movable, closed],
  probe: async (asked, context) => {
    const { dirs, aside } = await findData(asked, context)
    if (dirs.inPlace && !dirs.inPlace.empty) return undefined
    const path = aside.at(-1)
    if (path !== undefined) return { path }
    return dirs.inPlace ? undefined : { path: '' }
  },
  run: async (asked, context) => {
    const { host, layout, dataDir } = await findData(asked, context)
    const args = setAsideWords(layout, context.run, lastRanNote(host, dataDir))
    return { path: await move(asked, context, setAsideScript, args) }
  },
})

export const restore = defineAction({
  name: 'dir.restore',
  title: 'restore the data directory',
  replaces: 'member',
  doc: 'Restores the data directory that this run moved aside on the host. Does nothing if the run has not moved anything aside there. The service.start action decides whether etcd is allowed to start with this data.',
  needs: ['host', 'process'],
  ...renames,
  input: renames.input.extend({
    path: z
      .string()
      .default('')
      .describe(
        'A directory that an earlier run moved aside. Default: the directory that this run moved aside',
      ),
  }),
  preconditions: [oneAside, movable, freeForFormer],
  probe: async (asked, context) => {
    const { dataDir, dirs, aside } = await findFormerData(asked, context)
    if (aside.length > 0 || dirs.inPlace?.unreadable !== undefined) return undefined
    if (asked.path === '') return { path: dirs.inPlace ? dataDir : '' }
    const wasAside = asked.path.startsWith(dataDir) && suffixOf(dataDir, asked.path).startsWith('.quorate-')
    return wasAside && dirs.inPlace?.identity ? { path: dataDir } : undefined
  },
  run: async (asked, context) => {
    const { layout, dataDir, aside } = await findFormerData(asked, context)
    const [path] = aside
    if (path !== undefined)
      await move(asked, context, putBackScript, moveWords(layout, suffixOf(dataDir, path)))
    return { path: dataDir }
  },
})

export const activate = defineAction({
  name: 'dir.activate',
  title: 'activate the copy',
  replaces: 'member',
  doc: "Renames the copy that this run created on the host so that it becomes the data directory. If the data directory is a mount point or a symbolic link, the copy's contents, owner and mode are transferred to that directory instead.",
  needs: ['host', 'process'],
  ...renames,
  preconditions: [movable, copyVerified, freeForCopy],
  run: async (asked, context) => {
    await move(asked, context, activateScript, activationWords(asked, context))
    return { path: etcdHost(asked, context).layout.dataDir }
  },
})

export const deactivate = defineAction({
  name: 'dir.deactivate',
  title: 'deactivate the copy',
  replaces: 'member',
  doc: 'Reverses dir.activate or etcd.restore: moves the data that this run activated on the host back to DATADIR.quorate-RUN, or to DATADIR/.quorate-RUN for a mount point. Does nothing if the run has not activated any data there.',
  needs: ['host', 'process'],
  ...renames,
  preconditions: [movable, closed],
  probe: async (asked, context) => {
    const { host, dataDir, dirs } = await findData(asked, context)
    const suffix = stagingSuffix(context.run)
    const copy = dirs.aside.find(({ path }) => suffixOf(dataDir, path) === suffix)
    const untouched = { path: copy?.path ?? '' }
    if (!dirs.inPlace || dirs.inPlace.empty) return untouched
    if (dirs.inPlace.unreadable !== undefined || dirs.inPlace.partial) return undefined
    if ((await readTextOnHost(host, activationNote(host, dataDir)))?.trim() === suffix) return undefined
    if (await isMadeBy(host, dataDir, context.run)) return undefined
    // Earlier releases wrote no activation note. In those releases, a restore marked the data (checked above), and an
    // activation left no copy with a WAL behind.
    return context.quorum === 'lost' || copy?.identity ? untouched : undefined
  },
  run: async (asked, context) => ({
    path: await move(asked, context, deactivateScript, activationWords(asked, context)),
  }),
})

const move = async (asked: OnHost, context: ActionContext, script: string, words: readonly string[]) =>
  (await runScript(etcdHost(asked, context), script, ['dir', ...words])).stdout.trim()
