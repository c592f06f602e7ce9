import { dirname, resolve } from 'node:path'
import type { KnownNames } from '../../dsl/program/input-names.ts'
import type { Program } from '../../dsl/program/program.ts'
import { nearest } from '../../dsl/util/near.ts'
import { printProblems } from '../../dsl/yaml/print.ts'
import { type Invocation, UsageError } from '../command.ts'
import { joinedUp } from '../home.ts'
import { loadLocalRunbook } from './runbook-files.ts'

/**
 * If the runbook is available locally, validates the inputs, prints any warnings and returns the runbook. Throws
 * `UsageError` listing all problems, or if the runbook's name looks misspelled.
 */
export async function requireValidInputs(
  runbook: string,
  given: Readonly<Record<string, unknown>>,
  invocation: Pick<Invocation, 'environment'> & { readonly terminal: Pick<Invocation['terminal'], 'err'> },
  /** Omits the runbook's own warnings, which a plan already includes. */
  forPlan = false,
): Promise<Program | undefined> {
  const { environment, terminal } = invocation
  const loaded = await loadValidRunbook(runbook, environment)
  // The worker may have the runbook, and will then validate the inputs.
  if (loaded === undefined) return undefined
  const { program, warnings, texts } = loaded
  const { checkInputs, inputProblemsText } = await import('../../dsl/program/inputs.ts')
  const { warningsAround, warningsOfInputs, warningsText } = await import('./warnings.ts')
  const checked = checkInputs(program.inputs, given, await knownNames(environment))
  if (!checked.ok) {
    const lacksCluster = checked.problems.some(({ input }) => input === 'cluster' && !(input in given))
    const hint = lacksCluster ? ' Specify the cluster with -c NAME.' : ''
    throw new UsageError(`${inputProblemsText(checked.problems)}\nNothing was started.${hint}`)
  }
  const around = await warningsAround(program, environment)
  const own = forPlan ? [] : warningsText(warnings, texts)
  for (const warning of [...own, ...around, ...warningsOfInputs(program, given)]) terminal.err(warning)
  return program
}

/** Compiles a runbook if it is available locally. Throws `UsageError` if it has errors or its name looks misspelled. */
export async function loadValidRunbook(runbook: string, environment: NodeJS.ProcessEnv) {
  const { found, names, texts } = await loadLocalRunbook(runbook, environment)
  if (found === undefined) {
    if (/[\\/]|\.ya?ml$/i.test(runbook)) throw new UsageError(notAName(runbook))
    const near = nearest(runbook, names)
    if (near !== undefined) throw new UsageError(`Unknown runbook "${runbook}". Did you mean "${near}"?`)
    return undefined
  }
  if (!found.compiled.ok) throw new UsageError(printProblems(found.compiled.problems, texts))
  const { value: program, warnings = [] } = found.compiled
  return { program, warnings, texts }
}

const notAName = (path: string): string =>
  `"${path}" is a path, but a runbook is run by its "name". Add ${resolve(dirname(path))} to QUORATE_RUNBOOKS, for the worker too, and use the name that \`quorate runbooks\` lists. Nothing was started.`

/**
 * Returns the inventory only if the worker is known to use it, as with `quorate up`. Unknown
 * names can then be caught before the run starts.
 */
async function knownNames(environment: NodeJS.ProcessEnv): Promise<KnownNames | undefined> {
  const up = joinedUp(environment)
  if (up === undefined) return undefined
  const { inventoryIfKnown } = await import('./current-inventory.ts')
  return inventoryIfKnown(up.inventory, environment)
}
