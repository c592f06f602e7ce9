import { canonicalText } from '../dsl/util/canonical.ts'
import { mapValues, recordOf, own } from '../dsl/util/json.ts'
import { filled } from '../dsl/util/text.ts'
import { overviewIn } from './overview.ts'
import { declared, systems } from '../dsl/systems.ts'

/** The result of inspecting a cluster once. */
export interface Diagnosis {
  /** All members responded and are healthy, and nothing is urgent. */
  readonly healthy: boolean
  /** A one-line summary of the cluster. */
  readonly summary: string
  /** A comparison key: it stays the same while member health and the kind of advice are unchanged. "" if unknown. */
  readonly state: string
  /** What is wrong and what to do about it, most urgent first. */
  readonly advice: readonly string[]
  /** Set if something is urgent, and the system has an overview: what is wrong and where the data is, then the rest. */
  readonly overview?: { readonly opening: string; readonly lines: readonly string[] }
  /** The run recommended by the first piece of advice, unless a manual fix is needed first. */
  readonly cure?: RemedyRun
  readonly databases: readonly DatabaseUse[]
  /** 0 if unknown. */
  readonly revision: number
  /** In the same order as the advice. */
  readonly findings: readonly DiagnosedFinding[]
}

export interface DiagnosedFinding {
  readonly code: string
  readonly message?: string
  readonly severity?: string
  /** The recommended remedy in words, and its command if it does not start a runbook. */
  readonly remedy?: { readonly text: string; readonly command: string }
  /** The remedies that need no manual work first, best first. */
  readonly cures: readonly RemedyRun[]
}

export interface RemedyRun {
  readonly runbook: string
  /** The inputs as a user would type them, excluding the cluster. */
  readonly inputs: Readonly<Record<string, string>>
}

export interface DatabaseUse {
  readonly member: string
  readonly sizeBytes: number
  /** 0 or less if unknown. */
  readonly quotaBytes: number
  /** True if defragmenting is worth the pause it causes. */
  readonly worth: boolean
}

const askFirst = (runbook: unknown) =>
  declared.map((plugin) => own(plugin.askFirst ?? {}, String(runbook))).find(Boolean)

/** Returns the part of a diagnosis that has the members, their health and the failure tolerance. */
export const statusIn = (output: unknown) =>
  recordOf(systems.map(({ statusKey = '' }) => recordOf(output)[statusKey]).find(Boolean) ?? output)

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])

/**
 * Parses the output of a system's diagnosis, or of `cluster.inspect` in older incidents. In a proposal, remedies ask for
 * approval before writing anything.
 */
export function diagnosisOf(output: unknown, isProposal = true): Diagnosis {
  const cureOf = (remedy: unknown): RemedyRun => {
    const { runbook, inputs } = recordOf(remedy)
    return {
      runbook: String(runbook),
      inputs: { ...mapValues(recordOf(inputs), String), ...(isProposal && askFirst(runbook)) },
    }
  }
  const { next, summary, advice, databases, findings, healthy, problems, members } = recordOf(output)
  const status = statusIn(output)
  if (status === output && next === undefined) {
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
  const { kind, text, runbook, host, command } = recordOf(next)
  const isHealthy = status['healthy'] === true && kind === 'none'
  const [first = '', ...later] = listOf(advice).map(String)
  const overview = kind === 'none' ? undefined : overviewIn(recordOf(output))
  const byHand = filled([
    overview?.action,
    overview?.more,
    kind !== 'run' && command !== '' && `Command: ${String(command)}`,
  ]).join(' ')
  return {
    ...(overview && {
      overview: {
        opening: filled([overview.problem, overview.data, kind !== 'run' && byHand]).join(' '),
        lines: filled([
          overview.problem,
          overview.data,
          byHand,
          ...later.filter((_, at) => !overview.folded.includes(at + 1)),
        ]),
      },
    }),
    healthy: isHealthy,
    summary: String(summary),
    state: canonicalText(
      [kind, runbook, host, ...listOf(status['members']).map((one) => recordOf(one)['healthy'])].map(String),
    ),
    // Omit the command for a remedy, because the remedy's plan is shown instead.
    advice: [kind === 'run' ? String(text) : first, ...later],
    ...(kind === 'run' && { cure: cureOf(next) }),
    revision: Number(status['revision'] ?? 0),
    findings: listOf(findings)
      .map(recordOf)
      .map(({ code, message, severity, remedy, alternatives }) => ({
        code: String(code),
        message: String(message),
        severity: String(severity),
        ...(!isProposal && { remedy: remedyInWords(recordOf(remedy)) }),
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

const remedyInWords = ({ kind, text, command }: Readonly<Record<string, unknown>>) => ({
  text: typeof text === 'string' ? text : '',
  command: typeof command === 'string' && kind !== 'run' ? command : '',
})

/** Prepares outputs for display. The advice already has the text of the findings and of the overview. */
export function withFindingCodes<Value>(
  outputs: Readonly<Record<string, Value>>,
): Readonly<Record<string, Value | string[]>> {
  const { overview: _overview, ...rest } = outputs
  return mapValues(outputs['findings'] && overviewIn(outputs) ? rest : outputs, (value) => {
    const all = listOf(value).map(recordOf)
    if (all.length === 0 || !all.every(({ code, evidence }) => code !== undefined && evidence !== undefined))
      return value
    return all.map(({ code, member, host }) => [code, member || host].filter(Boolean).join(': '))
  })
}
