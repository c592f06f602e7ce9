import type { Json } from '../../dsl/program/program.ts'
import type { Values } from '../../dsl/util/json.ts'

/** The values that are known before the first step. */
export interface InitialValues {
  readonly inputs: Values
  /** `run.id`, `run.runbook` and `run.startedAt`, as strings. */
  readonly run: Values
}

/**
 * The values that expressions can read at one point of a run: `inputs`, `run`, `vars`, `steps` and loop variables.
 * Each iteration of a loop has a scope of its own: the outputs of its steps end with it, variables do not.
 */
export class Scope {
  readonly #initial: InitialValues
  readonly #locals: Values
  readonly #variables: { current: Values }
  #outputs: Values

  private constructor(
    initial: InitialValues,
    locals: Values,
    variables: { current: Values },
    outputs: Values,
  ) {
    this.#initial = initial
    this.#locals = locals
    this.#variables = variables
    this.#outputs = outputs
  }

  static of(initial: InitialValues): Scope {
    return new Scope(initial, {}, { current: {} }, {})
  }

  /** The scope with one more name, such as a loop variable. */
  with(name: string, value: Json): Scope {
    return new Scope(this.#initial, { ...this.#locals, [name]: value }, this.#variables, this.#outputs)
  }

  /** The scope of a called runbook: it reads its own inputs and `run`. */
  forCall(inputs: Values): Scope {
    return Scope.of({ inputs, run: this.#initial.run })
  }

  /** A copy. Later changes of one are not seen in the other. */
  copy(): Scope {
    return new Scope(this.#initial, this.#locals, { current: this.#variables.current }, this.#outputs)
  }

  /** Adds the outputs of a branch that began with a copy of this scope. */
  addOutputsOf(branch: Scope): void {
    this.#outputs = { ...this.#outputs, ...branch.#outputs }
  }

  setOutput(id: string, output: Json): void {
    this.#outputs = { ...this.#outputs, [id]: output }
  }

  setVariables(values: Values): void {
    this.#variables.current = { ...this.#variables.current, ...values }
  }

  values(): Values {
    return { ...this.#initial, vars: this.#variables.current, steps: this.#outputs, ...this.#locals }
  }
}
