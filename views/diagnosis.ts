import { canonicalText } from '../dsl/util/canonical.ts'
import { mapValues, recordOf } from '../dsl/util/json.ts'

/** The result of one examination of a cluster. */
export interface Diagnosis {
  /** All members answered and are healthy, and nothing is urgent. */
  readonly healthy: boolean
  /** The cluster in one line. */
  readonly summary: string
  /** Two diagnoses with the same state have the same members down, and the same kind of advice. "" if it is unknown. */
  readonly state: string
  /** What is wrong and what to do, the most urgent first. */
  readonly advice: readonly string[]
  /** The run that the first advice asks for, if nobody has to repair anything before it. */
  readonly cure?: Cure
  readonly databases: readonly DatabaseUse[]
  /** 0 if it is unknown. */
  readonly revision: number
  /** In the order of the advice. Other kinds of clusters have none. */
  readonly findings: readonly DiagnosedFinding[]
}

export interface DiagnosedFinding {
  readonly code: string
  readonly message?: string
  readonly severity?: string
  /** Its remedies that need no person before them, the best first. */
  readonly cures: readonly Cure[]
}

export interface Cure {
  readonly runbook: string
  /** As they are typed, without the cluster. */
  readonly inputs: Readonly<Record<string, string>>
}

export interface DatabaseUse {
  readonly member: string
  readonly sizeBytes: number
  /** At most 0 if it is unknown. */
  readonly quotaBytes: number
  /** A defragmentation is worth its pause. */
  readonly worth: boolean
}

/** A proposal answers the question of its run only if that comes before every change. */
const askFirst = (runbook: unknown): Cure['inputs'] =>
  runbook === 'etcd-recover' || runbook === 'kubernetes-restore' ? { prepare: 'false' } : {}

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])

/** Reads the output of `etcd.survey`, or that of `cluster.inspect` for other kinds. The cures of a proposal ask before they write. */
export function diagnosisOf(output: unknown, isProposal = true): Diagnosis {
  const cureOf = (remedy: unknown): Cure => {
    const { runbook, inputs } = recordOf(remedy)
    return {
      runbook: String(runbook),
      inputs: { ...mapValues(recordOf(inputs), String), ...(isProposal && askFirst(runbook)) },
    }
  }
  const { etcd, next, summary, advice, databases, findings, healthy, problems, members } = recordOf(output)
  if (etcd === undefined) {
    const all = listOf(members).map(recordOf)
    const line = `${all.filter((one) => one['healthy']).length} of ${all.length} members are known to be healthy.`
    return {
      healthy: healthy === true,
      summary: line,
      state: line,
      advice: listOf(problems).map(String),
      databases: [],
      revision: 0,
      findings: [],
    }
  }
  const { kind, text, runbook, host } = recordOf(next)
  const isHealthy = recordOf(etcd)['healthy'] === true && kind === 'none'
  const [first = '', ...later] = listOf(advice).map(String)
  return {
    healthy: isHealthy,
    summary: String(summary),
    state: canonicalText(
      [kind, runbook, host, ...listOf(recordOf(etcd)['members']).map((one) => recordOf(one)['healthy'])].map(
        String,
      ),
    ),
    // The plan stands for the command of a cure.
    advice: [kind === 'run' ? String(text) : first, ...later],
    ...(kind === 'run' && { cure: cureOf(next) }),
    revision: Number(recordOf(etcd)['revision'] ?? 0),
    findings: listOf(findings)
      .map(recordOf)
      .map(({ code, message, severity, remedy, alternatives }) => ({
        code: String(code),
        message: String(message),
        severity: String(severity),
        cures: [remedy, ...listOf(alternatives)].filter((one) => recordOf(one)['kind'] === 'run').map(cureOf),
      })),
    databases: listOf(databases)
      .map(recordOf)
      .map(({ member, sizeBytes, quotaBytes, worth }) => ({
        member: String(member),
        sizeBytes: Number(sizeBytes),
        quotaBytes: Number(quotaBytes),
        worth: worth === true,
      })),
  }
}

/** Returns outputs as people read them. A finding is shown by its code, because its sentences are in the advice. */
export function withFindingCodes<Value>(
  outputs: Readonly<Record<string, Value>>,
): Readonly<Record<string, Value | string[]>> {
  return mapValues(outputs, (value) => {
    const all = listOf(value).map(recordOf)
    if (all.length === 0 || !all.every(({ code, evidence }) => code !== undefined && evidence !== undefined))
      return value
    return all.map(({ code, member, host }) => [code, member || host].filter(Boolean).join(': '))
  })
}
