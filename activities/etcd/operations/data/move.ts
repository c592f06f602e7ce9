// Moves a member's data to other directories on its host. etcd is fenced throughout, so it cannot start while the data
// is in both places or in neither.
import { z } from 'zod'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { yes } from '../../../common/answer.ts'
import { ActionError } from '../../../common/failure.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { durableFunctions } from '../../../host/files/shell-functions.ts'
import { readDataDirectories } from '../../access/host/data-directories.ts'
import { dataPlace, inPlaceGiven, withPlace } from '../../access/host/data-place.ts'
import { type EtcdHost, etcdHost, onHostInput, runScript } from '../../access/host/etcd-host.ts'
import { findData } from '../../access/host/find-data.ts'
import { placesNote, placesText } from '../../access/host/former-places.ts'
import { lastRanNote, noteStopWords } from '../../access/host/last-ran-here.ts'
import { moveWords, setAsideWords, suffixOf } from '../../access/host/names.ts'
import { scratchName } from '../../access/host/places.ts'
import { activateScript, deactivateScript, putBackScript, setAsideScript } from '../../access/host/scripts.ts'
import { jobStorable } from '../service/preconditions.ts'
import { bringBackWrites, isActivated } from './bring-back.ts'
import { activationWords, closed, copyVerified, freeForCopy, movable } from './preconditions.ts'

const input = onHostInput.extend({ place: dataPlace.describe('The new directories') })
type Move = z.output<typeof input>

const shared = {
  effect: 'change',
  needs: ['host', 'process'],
  subject: ['host', 'cluster'],
  input,
  example: { cluster: 'demo', host: 'host-1', place: { dataDir: '/ssd/etcd', walDir: '' } },
} as const

/** The scripts check this after the step has made room, which it must do if the old and new place share a directory. */
const freeWhenReached = { ...inPlaceGiven(freeForCopy), failsEarly: true, check: async () => yes } as const

export const movePrepare = defineAction({
  name: 'dir.move.prepare',
  title: 'record the old and new data directories',
  doc: 'Records the current and the new directories of a member on its host, so that etcd-clean-up finds the copies that a move leaves beside either.',
  ...shared,
  input: input.extend({
    keep: z
      .boolean()
      .default(false)
      .describe(
        'Make dir.move set the data aside inside the current directory, because the service needs that directory',
      ),
  }),
  output: z.strictObject({ path: z.string().describe('The file with the record') }),
  preconditions: [jobStorable],
  run: async ({ place, keep, ...where }, context) => {
    const host = etcdHost(where, context)
    // A directory with an entry of Quorate's is never renamed. See `is_fixed` in place-functions.sh.
    const inside = keep ? `${host.layout.dataDir}/.quorate.${scratchName('move', context.run)}` : ''
    const script = `${durableFunctions}umask 077; write_whole "$1" && { [ -z "$2" ] || make_directory "$2"; }`
    await runScript(host, script, ['places', placesNote(host), inside], {
      stdin: await placesText(host, place),
    })
    return { path: placesNote(host) }
  },
})

export const move = defineAction({
  name: 'dir.move',
  title: 'switch to the copy in the new directory',
  replaces: 'member',
  doc: 'Moves the data directory of a stopped member aside, as dir.setAside does, and activates the exact copy that dir.copy made for other directories on the same host. Changes neither the configuration nor the inventory. etcd must be fenced.',
  ...shared,
  output: z.strictObject({ path: z.string().describe('The new path of the old data') }),
  preconditions: [movable, closed, inPlaceGiven(copyVerified), freeWhenReached],
  run: async (asked, context) => {
    const { from, to } = endsOf(asked, context)
    const aside = setAsideWords(from.layout, context.run, lastRanNote(from.remote, from.layout.dataDir))
    const { stdout } = await runScript(from, setAsideScript, ['dir', ...aside], { part: 'aside' })
    await runScript(to, activateScript, ['dir', ...activationWords(asked, to.context)], { part: 'activate' })
    await noteStop(to)
    return { path: stdout.trim() }
  },
})

export const moveBack = defineAction({
  name: 'dir.move.undo',
  title: 'move the newest data back',
  doc: 'Reverses dir.move. If the member has run in the new directories, first copies what it wrote there into the old data, so that it never starts on a stale copy. Decides by the member ID and the end of each log, and fails if it cannot read them. The inventory must have the old directories, and etcd must be fenced. Does nothing if this run has not moved the data aside.',
  ...shared,
  output: z.strictObject({ copied: z.boolean().describe('True if newer data was copied back') }),
  timeoutMs: 4 * 60 * 60_000,
  preconditions: [
    {
      ...inPlaceGiven(closed),
      check: async (asked, context) => {
        const there = withPlace(context, asked)
        return (await isActivated(etcdHost(asked, there))) ? closed.check(asked, there) : yes
      },
    },
    freeWhenReached,
  ],
  run: async (asked, context) => {
    const { from, to } = endsOf(asked, context)
    const [path] = (await findData(asked, context)).aside
    let copied = false
    if (path !== undefined) {
      const brought = await bringBackWrites(to, from)
      copied = brought.copied
      if (brought.isInPlace)
        await runScript(to, deactivateScript, ['dir', ...activationWords(asked, to.context)], { part: 'out' })
      const words = moveWords(from.layout, suffixOf(from.layout.dataDir, path))
      await runScript(from, putBackScript, ['dir', ...words], { part: 'back' })
    } else if (await isActivated(to))
      throw new ActionError(
        `The old data beside ${from.layout.dataDir} on ${from.name} is missing, and the newest data is in ${to.layout.dataDir}. Mount the old disk and retry.`,
      )
    await noteStop(from)
    return { copied }
  },
})

const endsOf = (asked: Move, context: ActionContext) => ({
  from: etcdHost(asked, context),
  to: etcdHost(asked, withPlace(context, asked)),
})

/** Renews the note that this run stopped the member here, so that an unreachable host cannot prevent its start. */
async function noteStop(host: EtcdHost): Promise<void> {
  const { remote, layout, context } = host
  const { inPlace } = await readDataDirectories(remote, layout)
  if (!inPlace?.identity) return
  const words = noteStopWords(remote, layout, { run: context.run.key, ...inPlace.identity })
  await runScript(host, noteScript, ['note', ...words], { part: 'note' })
}

const noteScript = `${shellScript('etcd/access/host/stop-note-functions.sh')}note_stop "$@"`
