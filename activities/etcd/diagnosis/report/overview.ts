import { z } from 'zod'
import { countOf } from '../../../../dsl/util/text.ts'
import { type BackupVerdict, verdictWords } from '../../../../views/backup-verdict.ts'
import { findingNames, splitSentence } from '../../../../views/overview.ts'
import { type Finding, runRemedy, sentences } from '../../../engine/action/finding.ts'
import { lostCopies } from '../../backup/history/copy.ts'
import type { FindingCode } from '../../findings/explain.ts'
import { list, they } from '../../findings/finding.ts'
import { followsFrom } from '../../findings/follows.ts'
import { lossAdvice } from '../../findings/history.ts'
import { ofQuorum } from '../../findings/quorum.ts'
import { servingUnknown } from '../../findings/answers.ts'
import { beyondCommand } from '../../findings/remedies.ts'
import { listedMembers } from '../../quorum/status/assess.ts'
import type { Observation } from '../observe/observation.ts'
import { type BackupReach, dataLocation, servingNames } from './data-location.ts'
import { clusterSummary } from './tables.ts'

const text = z.string()

export const overview = z.strictObject({
  problem: text.describe('What is wrong, or that the cluster is healthy'),
  data: text.describe('Where the data is'),
  action: text.describe('What to do if `next` has no command to run now; "" if `more` says it'),
  more: text.describe('What else there is to know about the first finding and its remedy'),
  follows: text.describe('The codes and hosts of the findings that follow from the first'),
  backups: text.describe('The verdict on the backups; "" if it does not matter now, or `data` has it'),
  folded: z.array(z.int()).describe('The positions of the other findings that these lines account for'),
  unknown: z.array(text).describe('The checks that could not be completed, with similar ones joined'),
})

type Opening = Record<'problem' | 'more', string> & { readonly action?: string }
type Backups = BackupReach & Pick<BackupVerdict, 'summary' | 'problems'>

/** Builds the opening of a diagnosis. */
export function overviewOf(
  seen: Observation,
  findings: readonly Finding[],
  backups: Backups,
): z.output<typeof overview> {
  const first = findings[0]?.severity === 'urgent' ? findings[0] : undefined
  const has = (...codes: readonly FindingCode[]) =>
    findings.some(({ code }) => codes.some((one) => one === code))
  const hasLostWrites = has('writes-lost', 'quorum-history-differs')
  const isServing = seen.quorum.lost === 'no' && !seen.etcd.split && !hasLostWrites
  const {
    problem,
    more,
    action = '',
  } = first ? openingOf(first, seen) : { problem: healthText(seen), more: '' }
  const following = findings.filter((one) => first && one !== first && followsFrom(first, one))
  const [doubt] = isServing && backups.answer !== 'yes' ? backups.problems : []
  const asksForBackup =
    !first &&
    (doubt?.needsBackup === true || doubt?.code === 'backup-none') &&
    findings.every(({ remedy }) => remedy.command === '')
  // The third line has the advice, or something more urgent.
  const reason = first || asksForBackup ? splitSentence(doubt?.message ?? '')[0] : doubt?.message
  const verdict = doubt
    ? `${verdictWords[backups.answer]}. ${reason}`
    : isServing && !first
      ? backups.summary
      : ''
  const isAtRisk = isServing && has('no-failure-tolerance')
  const isSaid = (one: Finding) =>
    following.includes(one) ||
    (isAtRisk && one.code === 'no-failure-tolerance') ||
    one.message === doubt?.message
  return {
    problem: sentences(first && disasterBehind(first, seen, has('writes-lost')), problem),
    data: sentences(
      dataLocation(seen, backups, hasLostWrites),
      isAtRisk && 'One more failure would cost quorum.',
    ),
    action: asksForBackup
      ? `Take a backup: \`${runRemedy(seen.cluster, 'etcd-backup', {}).command}\``
      : action,
    more: first ? withRemedy(more, first.remedy) : '',
    follows: findingNames(following),
    backups: verdict && `Recoverable from backups: ${verdict}`,
    folded: findings.flatMap((one, at) => (one !== first && isSaid(one) ? at : [])),
    unknown: joinedUnknowns(seen),
  }
}

/** The text of a command that can run now goes directly below that command. */
const withRemedy = (more: string, remedy: Finding['remedy']): string =>
  remedy.kind === 'run' ? sentences(beyondCommand(remedy), more) : sentences(more, remedy.text)

/** A finding that must be handled first, such as a full disk, must not hide an outage or a loss. */
function disasterBehind({ code }: Finding, { cluster, quorum }: Observation, hasLostWrites: boolean): string {
  if (code === 'writes-lost' || code === 'managed-not-serving' || Object.hasOwn(ofQuorum, code)) return ''
  if (hasLostWrites) return `${cluster} has lost writes.`
  return quorum.lost === 'no' ? '' : `${cluster} ${quorum.lost === 'yes' ? 'has' : 'may have'} lost quorum.`
}

function joinedUnknowns({ unknown, etcd }: Observation): string[] {
  const silent = etcd.members
    .map(({ name }) => name)
    .filter((name) => unknown.includes(servingUnknown([name])))
  const others = unknown.filter((one) => !silent.some((name) => one === servingUnknown([name])))
  return silent.length === 0 ? others : [servingUnknown(silent), ...others]
}

function healthText(seen: Observation): string {
  const { cluster, etcd, managed, unknown, quorum } = seen
  if (managed?.loadBalanced) return `${cluster} has quorum, but only one member can be checked.`
  const members = listedMembers(etcd.members)
  if (quorum.lost !== 'no' || members.some(({ healthy }) => !healthy)) return clusterSummary(seen)
  if (unknown.length > 0)
    return `The members of ${cluster} are healthy, but ${countOf(unknown.length, 'check')} could not be completed.`
  const version =
    etcd.version === etcd.newestVersion ? etcd.version : `${etcd.version} to ${etcd.newestVersion}`
  return `${cluster} is healthy: ${countOf(members.length, 'member')}, leader ${etcd.leader}, failure tolerance ${etcd.margin}, etcd ${version}.`
}

/** Returns a fact from a finding's evidence; "" if it has none. */
type Fact = (name: string) => string

function openingOf({ code, message, evidence }: Finding, seen: Observation): Opening {
  const fact: Fact = (name) => evidence.find((one) => one.fact === name)?.value ?? ''
  const [problem, more] = splitSentence(message)
  const [, own] = Object.entries(openings).find(([name]) => name === code) ?? []
  return { problem, more, ...own?.(seen, fact) }
}

const outage = ({ cluster, quorum }: Observation, cause: string): string =>
  `${cluster} ${quorum.lost === 'yes' ? 'has' : 'may have'} lost quorum: ${cause}.`

/** The openings of the findings whose first sentence lacks the cause, or whose others repeat the next two lines. */
const openings: Partial<Record<FindingCode, (seen: Observation, fact: Fact) => Partial<Opening>>> = {
  'writes-lost': (seen, fact) => {
    const { cluster, history } = seen
    const serving = servingNames(seen)
    const hosts = serving.length > 0 ? serving : [history?.served.host || 'it']
    const revision = `revision ${history?.served.revision}`
    const cause = !history?.startedEmpty
      ? `${they(hosts, 'serves', 'serve')} older or different data, at ${revision}`
      : hosts.length === 1
        ? `${list(hosts)} started empty, and serves ${revision}`
        : `it started empty, and ${list(hosts)} serve ${revision}`
    const holders = lostCopies(history).flatMap(({ kind, host }) => (kind === 'member' ? host : []))
    const names = (name: string) => fact(name).split(', ').filter(Boolean)
    const isOriginal = fact('isOriginal') === 'true'
    return {
      problem: seen.etcd.split
        ? `${cluster} has lost writes, and has split into separate clusters that cannot be merged.`
        : `${cluster} has lost writes: ${isOriginal ? 'those made while it served other data' : cause}.`,
      more: sentences(
        holders.length > 0 && !isOriginal && `Do not start, replace or wipe ${list(holders)} by hand.`,
        lossAdvice({
          unmounted: names('unmounted'),
          unseen: names('unseen'),
          restorable: fact('restorable') === 'true',
          overtaken: fact('overtaken') === 'true',
          isOriginal,
          managedBy: fact('managedBy'),
        }),
      ),
    }
  },
  'cluster-split': ({ cluster }, fact) => ({
    problem: `${cluster} has split into separate clusters, whose writes cannot be merged.`,
    more: fact('others') && `There are also writes in ${fact('others')}, which may be the original.`,
  }),
  'cluster-unreachable': () => ({
    action: "Check the worker's network and SSH configuration first.",
    more: 'If the hosts have new addresses, use etcd-readdress, which loses no data.',
  }),
  'quorum-members-stopped': (seen, fact) => ({
    problem: outage(seen, `etcd is not running on ${fact('hosts')}`),
    more: sentences(fact('why'), 'If etcd does not start, use way=survivor.'),
  }),
  'quorum-data-lost': (seen, fact) => ({
    // A host that returns can make the restore unnecessary, so this precedes the command.
    problem: sentences(
      outage(seen, fact('usable') ? `only ${fact('usable')} can still run` : 'no member can run'),
      fact('unreachable') && `Bring ${fact('unreachable')} back if you can.`,
    ),
    more: sentences(
      // `why` would describe a member in a crash loop as one that may be running.
      fact('failures') ? `Starting etcd would fail again. ${fact('failures')}` : fact('why'),
      fact('expired') && `Renew the expired certificates of ${fact('expired')} before a restore.`,
    ),
  }),
  'quorum-history-differs': (seen, fact) => ({
    problem: outage(seen, 'its members may have started empty or from old data'),
    more: sentences(fact('why'), `Do not start the members, because ${fact('best')} lacks those writes.`),
  }),
  'quorum-certificates-expired': (seen, fact) => ({
    problem: outage(seen, `the certificates of ${fact('hosts')} have expired`),
    more: sentences(fact('why'), 'Nothing needs to be restored.'),
  }),
  'quorum-addresses-changed': (seen, fact) => ({
    problem: outage(seen, 'its hosts have new addresses'),
    more: sentences(fact('why'), `The members still connect to ${fact('changes')}.`),
  }),
  'member-data-missing': (_seen, fact) => ({
    problem: `${fact('member')} is down: ${fact('host')} has no data.`,
    more: fact('log'),
  }),
  'member-data-damaged': (_seen, fact) => ({
    problem: `${fact('member')} is down: etcd cannot start from its data on ${fact('host')}.`,
  }),
  'database-full': ({ cluster }) => ({
    problem: `${cluster} is rejecting writes, because its database has reached its quota (NOSPACE).`,
  }),
}
