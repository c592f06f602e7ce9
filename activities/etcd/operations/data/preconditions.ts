import type { ActionContext, Precondition } from '../../../engine/action/action.ts'
import { type Answer, no, unknown, yes } from '../../../common/answer.ts'
import { readServiceFacts, whyNotStopped } from '../../access/managers/proof.ts'
import { isClosed } from '../../access/host/data-directories.ts'
import { moveWords, stagingSuffix, suffixOf } from '../../access/host/names.ts'
import { freeScript, movableScript, verifiedScript } from '../../access/host/scripts.ts'
import { type RemoteHost, whyFailed } from '../../../host/ssh/remote-host.ts'
import { type OnHost, etcdHost } from '../../access/host/etcd-host.ts'
import { askScript } from '../../access/host/ask.ts'
import { findData } from '../../access/host/find-data.ts'

const inputs = ['cluster', 'host']

/** Actions after which etcd may have stopped. A removed member exits on its own. */
export const stoppingActions = [
  'service.stop',
  'service.stopTogether',
  'service.stopServing',
  'etcd.member.remove',
  'etcd.member.withdraw',
  'host.run.change',
  'host.run.disrupt',
]

const emptyingActions = ['dir.setAside', 'dir.deactivate', 'host.run.change', 'host.run.disrupt']

export const movable: Precondition<OnHost> = {
  name: 'data-directory-movable',
  requires:
    'The data directory and any separate WAL directory are readable and contain no mount points, and the location for their copies is writable.',
  inputs,
  check: async (asked, context) => {
    const { host, layout, dirs } = await findData(asked, context)
    if (dirs.inPlace?.unreadable !== undefined) return unknown(dirs.inPlace.unreadable)
    return judgeByScript(host, movableScript, moveWords(layout, ''))
  },
}

export const closed: Precondition<OnHost> = {
  name: 'database-closed',
  requires: 'No process has the database open.',
  inputs,
  establishedBy: stoppingActions,
  check: async (asked, context) => {
    const { host, layout, dirs } = await findData(asked, context)
    const answer = isClosed(dirs, asked.host)
    if (answer.is !== 'unknown') return answer
    // The host has no tool for testing a lock.
    const facts = await readServiceFacts(host, layout, dirs)
    return facts.service === 'stopped' && whyNotStopped(facts) === '' ? yes : answer
  },
}

export const copyVerified: Precondition<OnHost> = {
  name: 'copy-verified',
  requires: 'This run has made an exact copy on the host.',
  inputs,
  establishedBy: ['dir.copy', 'dir.deactivate'],
  check: (asked, context) =>
    judgeByScript(context.host(asked.host), verifiedScript, activationWords(asked, context)),
}

export const freeForCopy: Precondition<OnHost> = {
  name: 'data-directory-free',
  requires: 'The data directory does not exist or contains no data.',
  inputs,
  establishedBy: emptyingActions,
  check: (asked, context) =>
    judgeByScript(context.host(asked.host), freeScript, activationWords(asked, context)),
}

/** `path` can be any directory that a run moved aside. It defaults to the directory that this run moved aside. */
interface Former extends OnHost {
  readonly path: string
}

export const freeForFormer: Precondition<Former> = {
  ...freeForCopy,
  inputs: [...inputs, 'path'],
  check: async (asked, context) => {
    const { host, layout, dataDir, aside } = await findFormerData(asked, context)
    const [path] = aside
    return path === undefined
      ? yes
      : judgeByScript(host, freeScript, moveWords(layout, suffixOf(dataDir, path)))
  },
}

export const oneAside: Precondition<Former> = {
  name: 'one-directory-aside',
  requires:
    'The specified directory was moved aside, or this run has moved at most one directory aside on the host.',
  inputs: [...inputs, 'path'],
  check: async (asked, context) => {
    const { aside, dirs } = await findFormerData(asked, context)
    if (aside.length > 1) return no(severalAside(asked.host, aside))
    if (aside.length === 1 || asked.path === '') return yes
    const known = dirs.aside.map(({ path }) => path).join(', ') || 'none'
    return no(
      `${asked.path} is not a data directory that was moved aside on ${asked.host}. Available directories: ${known}.`,
    )
  },
}

/** Like `findData`, but `aside` lists the directories that `dir.restore` can restore. */
export async function findFormerData(asked: Former, context: ActionContext) {
  const found = await findData(asked, context)
  if (asked.path === '') return found
  return { ...found, aside: found.dirs.aside.map(({ path }) => path).filter((path) => path === asked.path) }
}

export const severalAside = (host: string, aside: readonly string[]): string =>
  `This run has moved several directories aside on ${host}: ${aside.join(', ')}. Specify the correct one in the "path" input of dir.restore.`

/** Returns the file that records which run's copy is active. */
export const activationNote = ({ workDir }: RemoteHost, dataDir: string): string =>
  `${workDir}/activated${dataDir.replaceAll('/', '_')}`

/** Returns the arguments for the scripts that activate or deactivate this run's copy. */
export function activationWords(asked: OnHost, context: ActionContext): readonly string[] {
  const { remote, layout } = etcdHost(asked, context)
  return moveWords(layout, stagingSuffix(context.run), activationNote(remote, layout.dataDir))
}

/** Runs a read-only check script, where exit code 80 means that the precondition is not met. */
async function judgeByScript(host: RemoteHost, script: string, words: readonly string[]): Promise<Answer> {
  const exited = await askScript(host, script, words)
  if (exited.code === 0) return yes
  if (exited.code === 80) return no(`On ${host.name}, ${exited.stderr.trim()}.`)
  return unknown(`Could not read the data directory on ${host.name}: ${whyFailed(exited)}.`)
}
