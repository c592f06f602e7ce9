import { adviceOnFullDisks, adviceOnHosts } from './advise-hosts.ts'
import { adviceOnClosed, adviceOnMembers, adviceOnNextStart } from './advise-members.ts'
import { adviceOnControlPlane, adviceOnQuorum, adviceOnSplit } from './advise-quorum.ts'
import { adviceOnSpace, adviceOnVersions } from './advise-upkeep.ts'
import { runLine } from './command-line.ts'
import type { Advice, NextStep, Surveyed } from './survey-view.ts'

interface GivenAdvice {
  /** The most urgent first. Never empty. `runbook` is "" if no runbook does it. */
  readonly all: readonly { readonly runbook: string; readonly text: string }[]
  readonly next: NextStep
}

/** Returns the command that runs a script as root on a host. */
type SshLine = (host: string, script: string) => string

/** Returns advice on a cluster. Pure. */
export function adviceFor(seen: Surveyed, sshLine: SshLine): GivenAdvice {
  const found = (seen.etcd.split ? adviceOnSplit : seen.quorum.lost === 'no' ? withQuorum : withoutQuorum)(
    seen,
  )
  const urgent = found.filter(({ upkeep }) => !upkeep)
  const [first = nothing(seen), ...rest] = [
    ...(urgent.length > 0 ? urgent : unexplained(seen)),
    ...found.filter(({ upkeep }) => upkeep),
  ]
  const all = [first, ...rest].map((advice) => {
    const { command, text } = stepOf(seen.cluster, advice, sshLine)
    return { runbook: advice.runbook ?? '', text: command === '' ? text : `${text} Command: ${command}` }
  })
  return { all, next: stepOf(seen.cluster, first, sshLine) }
}

function withQuorum(seen: Surveyed): readonly Advice[] {
  const nextStart = adviceOnNextStart(seen.hosts)
  return [
    ...adviceOnFullDisks(seen),
    ...nextStart.filter(({ script }) => script !== undefined),
    ...adviceOnClosed(seen),
    ...adviceOnMembers(seen),
    ...adviceOnControlPlane(seen),
    ...nextStart.filter(({ script }) => script === undefined),
    ...adviceOnHosts(seen),
    ...adviceOnSpace(seen),
    ...adviceOnVersions(seen),
  ]
}

function withoutQuorum(seen: Surveyed): readonly Advice[] {
  const onQuorum = adviceOnQuorum(seen)
  const isNew = ({ runbook }: Advice): boolean => runbook === undefined || runbook !== onQuorum[0]?.runbook
  return [
    ...adviceOnFullDisks(seen),
    ...onQuorum,
    ...adviceOnNextStart(seen.hosts),
    ...adviceOnHosts(seen).filter(isNew),
  ]
}

/** Runbooks refuse a cluster with problems, so one without advice of its own must not pass for health. */
function unexplained({ etcd }: Surveyed): readonly Advice[] {
  const isUnhealthy = !etcd.healthy && etcd.problems.length > 0
  return isUnhealthy
    ? [{ text: `${etcd.problems.join(' ')} If that lasts, read the logs of the members.` }]
    : []
}

function nothing({ cluster, unknown, etcd }: Surveyed): Advice {
  const rest = [...etcd.problems, ...unknown]
  const text =
    rest.length === 0
      ? `${cluster} is as it should be: there is nothing to do.`
      : `The members of ${cluster} are healthy, but not everything could be confirmed: ${rest.join(' ')}`
  return { text, upkeep: true }
}

function stepOf(cluster: string, advice: Advice, sshLine: SshLine): NextStep {
  const { text, host = '', script = '', inputs, upkeep, afterRepair } = advice
  const runbook = inputs === undefined ? '' : (advice.runbook ?? '')
  const [kind, command] =
    script !== ''
      ? (['shell', sshLine(host, script)] as const)
      : runbook === ''
        ? (['person', ''] as const)
        : ([afterRepair ? 'person' : 'run', runLine(runbook, cluster, inputs ?? {})] as const)
  return { command, kind: upkeep ? 'none' : kind, text, runbook, inputs: { ...inputs }, host, script }
}
