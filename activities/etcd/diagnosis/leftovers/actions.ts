import { z } from 'zod'
import { bytesText, elapsed } from '../../../../dsl/util/duration.ts'
import { ActionError } from '../../../common/failure.ts'
import { waitForAll } from '../../../common/on-every-host.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { forgetJob } from '../../../host/ssh/forget-job.ts'
import { jobsDirectory } from '../../../host/ssh/job.ts'
import { readOutput } from '../../access/host/ask.ts'
import { removeBackup } from '../../backup/history/removal.ts'
import { findLeftovers } from './find.ts'
import { reasonsToKeep } from './judge.ts'
import { leftoverKinds } from './recognise.ts'
import { listed } from '../../../../dsl/util/near.ts'
import { alignedLines, countOf } from '../../../../dsl/util/text.ts'
import { durableFunctions } from '../../../host/files/shell-functions.ts'
import { skippedBecause, skippedOutput } from '../../../engine/action/skipped.ts'

const choice = z.strictObject({
  cluster: z.string().describe('The cluster'),
  olderThanMs: z.int().min(0).describe('The minimum age of a leftover that can be removed'),
  kinds: z.array(z.enum(leftoverKinds)).default([]).describe('Only these kinds can be removed; default: all'),
  backups: z.boolean().default(false).describe('The kind `backup` can be removed even if `kinds` is empty'),
})

const leftover = z.strictObject({
  host: z.string().describe('The host'),
  path: z.string().describe('The file or directory'),
  kind: z.enum(leftoverKinds).describe('The kind of leftover. All finished jobs on a host count as one'),
  sizeBytes: z.int().describe('The disk space that it uses'),
  ageMs: z
    .int()
    .describe('The time since the leftover was last changed or renamed. For jobs, this is the minimum age'),
  run: z.string().describe('The ID of the run that created the leftover. Empty if unknown'),
  keep: z
    .string()
    .describe(`Why it is kept: ${Object.keys(reasonsToKeep).join(', ')}; "" if it can be removed`),
})

type Leftover = z.output<typeof leftover>

/** Limits the list, because the result must fit in Temporal's history. */
const mostListed = 300

export const leftoversList = defineAction({
  name: 'etcd.leftovers.list',
  title: 'list leftovers on the hosts',
  doc: `Lists the old data directories, snapshots, private keys, binaries, configuration copies and jobs that runs have left on a cluster's hosts, and the backups that versions before 0.5.0 kept without a limit, and reports which must be kept. Lists at most ${mostListed}, with removable and large ones first. Read-only.`,
  effect: 'read',
  needs: ['host'],
  subject: ['cluster'],
  input: choice,
  output: z.strictObject({
    items: z.array(leftover).describe('The leftovers'),
    lines: z.array(z.string()).describe('The leftovers, formatted as table rows'),
    more: z.int().describe('The number of leftovers that are not listed'),
    removable: z.array(z.string()).describe('The listed leftovers that can be removed, as HOST:PATH'),
    summary: z.string().describe('The number, size and kinds of the removable leftovers'),
    unknown: z.array(z.string()).describe('The hosts that could not be read, one sentence each'),
  }),
  example: { cluster: 'demo', olderThanMs: 604_800_000 },
  timeoutMs: 10 * 60_000,
  run: async (asked, context) => {
    const { all, unknown } = await judge(asked, context)
    const items = all
      .toSorted((a, b) => Number(a.keep !== '') - Number(b.keep !== '') || b.sizeBytes - a.sizeBytes)
      .slice(0, mostListed)
    const removable = items.filter(({ keep }) => keep === '')
    return {
      items,
      lines: tableOf(items),
      more: all.length - items.length,
      removable: removable.map(nameOf),
      summary: summaryOf(removable),
      unknown,
    }
  },
})

export const leftoversRemove = defineAction({
  name: 'etcd.leftovers.remove',
  title: 'remove leftovers from the hosts',
  doc: 'Removes leftovers reported by etcd.leftovers.list. Rechecks each one and skips any that is no longer removable. Never removes anything that an active run may need or that may be the last copy of some writes. Only removes files whose names match the names that runs generate.',
  effect: 'destroy',
  needs: ['host'],
  subject: ['cluster'],
  input: choice.extend({
    paths: z.array(z.string()).max(mostListed).describe('The leftovers to remove, as HOST:PATH'),
  }),
  output: z.strictObject({
    removed: z.array(z.string()).describe('The leftovers that were removed, as HOST:PATH'),
    skipped: z
      .array(z.string())
      .describe('Leftovers that are already gone, are now needed, or are on a host that could not be read'),
    freedBytes: z.int().describe('The disk space that was freed'),
    ...skippedOutput,
  }),
  example: { cluster: 'demo', olderThanMs: 604_800_000, paths: ['host-1:/var/lib/quorate/jobs'] },
  timeoutMs: 30 * 60_000,
  run: async ({ paths, ...asked }, context) => {
    const { all, backups, jobWords, unknown } = await judge(asked, context)
    const chosen = all.filter((one) => one.keep === '' && paths.includes(nameOf(one)))
    const removeOn = async (name: string) => {
      for (const { backup } of backups)
        if (backup.host === name && chosen.some((one) => nameOf(one) === nameOf(backup)))
          await removeBackup(context, backup)
      const [host, here] = [
        context.host(name),
        chosen.filter((one) => one.host === name && one.kind !== 'backup'),
      ]
      const files = here.filter(({ kind }) => kind !== 'jobs').map(({ path }) => path)
      const remove = async (part: string, script: string, words: readonly string[]) => {
        const key = jobKey(context, part)
        await host.job(key, { argv: ['sh', '-c', script, ...words] }, { signal: context.signal })
        // A retry may choose different paths.
        await forgetJob(host, key)
      }
      if (files.length > 0) await remove('files', removeScript, ['remove', ...files])
      if (files.length < here.length) await remove('jobs', jobsScript, ['jobs', 'remove', ...jobWords(name)])
    }
    await waitForAll([...new Set(chosen.map(({ host }) => host))].map(removeOn))
    const removed = chosen.map(nameOf)
    const skipped = paths.filter((path) => !removed.includes(path))
    const needed = all.map(nameOf).filter((path) => skipped.includes(path))
    return {
      removed,
      skipped,
      freedBytes: sizeOf(chosen),
      ...skippedBecause(
        needed.length > 0 && `Now needed: ${needed.join(', ')}.`,
        skipped.length > needed.length && unknown.join(' '),
      ),
    }
  },
})

async function judge(asked: z.output<typeof choice>, context: ActionContext) {
  const { cluster, olderThanMs, kinds } = asked
  if (context.runs === undefined)
    throw new ActionError('Cannot determine which runs are active, because this worker has no audit log.')
  const { all, backups, openOn, unknown } = await findLeftovers(context, cluster, context.runs)
  const jobWords = (host: string) => [
    jobsDirectory(context.host(host)),
    String(Math.ceil(olderThanMs / 1000)),
    context.run.key,
    ...(openOn.get(host) ?? []),
  ]
  const isChosen = (kind: Leftover['kind']) =>
    kinds.length > 0 ? kinds.includes(kind) : kind !== 'backup' || asked.backups
  const unchosen = (kind: Leftover['kind'], ageMs: number) =>
    !isChosen(kind) ? 'other-kind' : ageMs < olderThanMs ? 'too-young' : ''
  const jobs = [...openOn.keys()].map(async (host): Promise<readonly Leftover[]> => {
    const remote = context.host(host)
    const words = ['count', ...jobWords(host)]
    const counted = await readOutput(remote, 'The jobs', jobsScript, words, { timeoutMs: 300_000 })
    const [count = 0, kib = 0] = counted.split(' ').map(Number)
    const path = jobsDirectory(remote)
    const keep = unchosen('jobs', olderThanMs)
    return count > 0
      ? [{ host, path, kind: 'jobs', sizeBytes: kib * 1024, ageMs: olderThanMs, run: '', keep }]
      : []
  })
  const files = all.map(({ host, path, kind, sizeBytes, ageMs, runId: run, needed }): Leftover => ({
    host,
    path,
    kind,
    sizeBytes,
    ageMs,
    run,
    keep: needed ?? unchosen(kind, ageMs),
  }))
  const old = backups.map(({ backup: { host, path, manifest }, needed }): Leftover => {
    const ageMs = Math.max(0, Date.now() - Date.parse(manifest.takenAt)) || 0
    const keep = needed ?? unchosen('backup', ageMs)
    return { host, path, kind: 'backup', sizeBytes: manifest.storedBytes, ageMs, run: manifest.run, keep }
  })
  return { all: [...files, ...old, ...(await Promise.all(jobs)).flat()], backups, jobWords, unknown }
}

const nameOf = ({ host, path }: Pick<Leftover, 'host' | 'path'>): string => `${host}:${path}`

const sizeOf = (items: readonly Leftover[]): number =>
  items.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)

function summaryOf(items: readonly Leftover[]): string {
  const kinds = leftoverKinds.filter((kind) => items.some((one) => one.kind === kind))
  const hosts = [...new Set(items.flatMap(({ kind, host }) => (kind === 'data' ? [host] : [])))]
  const named = kinds.map((kind) =>
    kind === 'data' ? `old data on ${listed(hosts, 3)}` : kind === 'backup' ? 'old backups' : kind,
  )
  return `${countOf(items.length, 'leftover')} (${bytesText(sizeOf(items))}: ${named.join('; ')})`
}

function tableOf(items: readonly Leftover[]): string[] {
  const reasons: Readonly<Record<string, string>> = reasonsToKeep
  const rows = items
    .toSorted((a, b) => a.host.localeCompare(b.host) || b.ageMs - a.ageMs)
    .map(({ host, kind, sizeBytes, ageMs, run, keep, path }) => [
      host,
      kind,
      bytesText(sizeBytes),
      `${kind === 'jobs' ? 'over ' : ''}${elapsed(ageMs)}`,
      run || (kind === 'jobs' ? 'past runs' : 'unknown'),
      keep === '' ? 'remove' : `keep: ${reasons[keep]}`,
      kind === 'jobs' ? `${path}/*` : path,
    ])
  return rows.length === 0
    ? []
    : alignedLines([['host', 'kind', 'size', 'age', 'run', 'verdict', 'path'], ...rows])
}

const jobsScript = shellScript('etcd/diagnosis/leftovers/jobs.sh')

/** `find` does not follow symlinks and stays on one file system. */
const removeScript = `${durableFunctions}
for path; do [ ! -e "$path" ] && [ ! -L "$path" ] || find "$path" -xdev -depth -delete || exit 1; done
flush_entry "$@"`
