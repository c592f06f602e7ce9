import { NoSuchRun } from '../../client/errors.ts'
import { specsOfInputs } from '../../dsl/compile/scope-of-values.ts'
import type { InputSpecs } from '../../dsl/program/input-names.ts'
import type { Program } from '../../dsl/program/program.ts'
import { mapIn, type Values } from '../../dsl/util/json.ts'
import type { RunValues } from '../../workflows/contract/run-api.ts'
import { type Invocation, UsageError } from '../command.ts'
import { withConnection } from '../connection.ts'
import { loadValidRunbook } from '../files/check-inputs.ts'
import { currentUser } from '../identity.ts'

/** What an expression can read, apart from the inventory and the inputs on the command line. */
export interface KnownValues {
  readonly values: Values
  /** The declarations of the inputs, if there is a runbook. */
  readonly specs?: InputSpecs
  readonly program?: Program | undefined
  /** The step of the run to which the values belong. */
  readonly step?: string | undefined
  /** Tells the user which values of the run these are. */
  readonly where?: string
  /** Why a value is unknown, by its path, such as `steps` or `steps.dump`. */
  readonly unknown: Readonly<Record<string, string>>
}

/** Reads the values of `--run` for an expression, or the declarations of `--runbook`. */
export async function readKnownValues(expression: string, invocation: Invocation): Promise<KnownValues> {
  const { flags, environment } = invocation
  const [run, runbook] = [flags.text('run'), flags.text('runbook')]
  if (run !== undefined && runbook !== undefined)
    throw new UsageError('A run has its own runbook. Remove --run or --runbook.')
  if (run !== undefined) return readValuesOfRun(run, expression, invocation)
  const sample = {
    id: 'eval',
    runbook: runbook ?? 'eval',
    startedAt: new Date().toISOString(),
    by: currentUser(environment),
  }
  const known = { values: { run: sample, inputs: {}, vars: {}, steps: {} }, unknown: {} }
  if (runbook === undefined) return known
  const { program } = (await loadValidRunbook(runbook, environment)) ?? {}
  if (program === undefined)
    throw new UsageError(`Unknown runbook "${runbook}". Add its directory to QUORATE_RUNBOOKS.`)
  const why = 'only a run has variables and step results. Use --run instead of --runbook'
  return { ...known, specs: program.inputs, unknown: { vars: why, steps: why } }
}

const readValuesOfRun = (text: string, expression: string, invocation: Invocation): Promise<KnownValues> =>
  withConnection(invocation, async (connection): Promise<KnownValues> => {
    const { readPastRun } = await import('../past-run.ts')
    const { readRunValues } = await import('../../client/run-values.ts')
    const { id, program, inputs } = await readPastRun(text, connection, invocation)
    try {
      const { step, values, leftOut } = scopeFor(expression, await readRunValues(connection, id))
      const where = step === undefined ? 'At the top level' : `At step ${step}`
      const unknown = Object.fromEntries(leftOut.map((path) => [path, 'it is too large for the run to send']))
      return { values, specs: specsOfInputs(mapIn(values['inputs']), program), program, step, where, unknown }
    } catch (error) {
      if (!(error instanceof NoSuchRun) || program === undefined) throw error
      const why = `Temporal no longer has run ${id}, so only its inputs are known`
      return { values: { inputs }, specs: program.inputs, unknown: { vars: why, steps: why, run: why } }
    }
  })

/** Chooses the top level over a called runbook if it has more of the names in an expression. */
export function scopeFor(expression: string, { top, ...atStep }: RunValues): RunValues {
  const names = [...expression.matchAll(/\b(inputs|vars|steps)(?:\.\??|\[["'])(\w+)/g)]
  const known = ({ values, leftOut }: RunValues): number =>
    names.filter(
      ([, root = '', name = '']) =>
        Object.hasOwn(mapIn(values[root]), name) || leftOut.includes(`${root}.${name}`),
    ).length
  return top && known(top) > known(atStep) ? top : atStep
}
