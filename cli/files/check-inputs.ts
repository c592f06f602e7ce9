import type { KnownNames } from '../../dsl/program/input-names.ts'
import type { Program } from '../../dsl/program/program.ts'
import { nearest } from '../../dsl/util/near.ts'
import { printProblems } from '../../dsl/yaml/print.ts'
import { type Invocation, UsageError } from '../command.ts'
import { joinedUp } from '../home.ts'
import { loadLocalRunbook } from './runbook-files.ts'

/**
 * If the runbook is available locally, validates the inputs, prints any warnings and returns the runbook. Throws
 * `UsageError` listing all problems.
 */
export async function requireValidInputs(
  runbook: string,
  given: Readonly<Record<string, unknown>>,
  invocation: Pick<Invocation, 'environment'> & { readonly terminal: Pick<Invocation['terminal'], 'err'> },
  /** Omits the runbook's own warnings, which a plan already includes. */
  forPlan = false,
): Promise<Program | undefined> {
  const { environment, terminal } = invocation
  const local = await localProgram(runbook, environment)
  if (local === undefined) return undefined
  const { program, warnings } = local
  const { checkInputs, inputProblemsText } = await import('../../dsl/program/inputs.ts')
  const { warningsAround, warningsOfInputs } = await import('./warnings.ts')
  const checked = checkInputs(program.inputs, given, await knownNames(environment))
  if (!checked.ok) {
    const lacksCluster = checked.problems.some(({ input }) => input === 'cluster' && !(input in given))
    const hint = lacksCluster ? ' Specify the cluster with -c NAME.' : ''
    throw new UsageError(`${inputProblemsText(checked.problems)}\nNothing was started.${hint}`)
  }
  const around = await warningsAround(program, environment)
  for (const warning of [...(forPlan ? [] : warnings), ...around, ...warningsOfInputs(program, given)])
    terminal.err(warning)
  return program
}

/**
 * Finds and compiles a runbook on this machine. Returns undefined if it is not found, because the worker may have the
 * runbook and will then validate the inputs. Throws `UsageError` if the name looks misspelled.
 */
async function localProgram(
  name: string,
  environment: NodeJS.ProcessEnv,
): Promise<{ readonly program: Program; readonly warnings: readonly string[] } | undefined> {
  const { found, names, texts } = await loadLocalRunbook(name, environment)
  const { warningsText } = await import('./warnings.ts')
  if (found?.compiled.ok === true)
    return { program: found.compiled.value, warnings: warningsText(found.compiled.warnings ?? [], texts) }
  if (found?.compiled.ok === false) throw new UsageError(printProblems(found.compiled.problems, texts))
  const near = nearest(name, names)
  if (near !== undefined) throw new UsageError(`Unknown runbook "${name}". Did you mean "${near}"?`)
  return undefined
}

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
